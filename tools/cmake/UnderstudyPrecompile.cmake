# understudy_precompile(<target> [<header>...]) precompiles the headers that kinds, handlers and
# routes include, and any further ones, such as <understudy/structures/queue.hpp>.
#
# It leaves out the headers with CAF, because g++ would instantiate their templates again in each
# file, which takes longer than a whole file with handlers.
function(understudy_precompile target)
  target_precompile_headers(${target} PRIVATE
    <understudy/actors.hpp> <understudy/routes.hpp>
    <understudy/structures/combined.hpp> <understudy/structures/mailboxes.hpp> ${ARGN})
endfunction()
