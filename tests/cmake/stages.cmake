# Assigns each test to its first stage, and names the slow tests.
#
# A pattern is the name of a test, or the start of names with a `*`. The longest pattern that
# matches a test counts. tools/stages/table.txt has the tier of each stage.

# A newcomer waits for this stage. Each further module or file with CAF adds up to a minute.
understudy_stage(first
  forwarding.* listener.* membership.* raft.* scenario.* storage.*
  structures.counters structures.limiter structures.locks structures.mailboxes structures.map
  structures.queue
  example.orders.kills named.named node.node simulator.short_sweep)

understudy_stage(modules
  actors.* admin.* api.* client.* containers.* coordination.* core.* examples.* fanout.* headers.*
  hostile.* http.* json.* named.* node.* node_program.* observe.* options.* parts.* protocol.*
  recovery.* replica.* roster.* security.* service.* status.* structures.* style.* testing.*
  following.* support.* tools.* transport.* wire.*
  forwarding.exactly_once membership.evicting membership.monitor_walk membership.plan_walk
  storage.bit_flip storage.crash_matrix storage.disk_fault
  example.check_history.* example.inspect.* example.nodectl.* example.play.* example.simulate.*)

understudy_stage(processes
  deploy.* monitoring.* namespaces.* processes.*
  example.blocked_service example.callers_service example.cluster_demo* example.job_service
  example.daemon_service example.node.* example.orders.deployment example.worker_service)

# The tests of the released order services read the data that their releases have stored. This stage
# has the oldest and the newest one, and `released` has the others.
understudy_stage(manual
  compile_fail.* docs.* example.* install.prefix install.starter
  compatibility.fifth_release_orders_test compatibility.eighth_release_orders_test)

understudy_stage(load example.node.scale processes.overload processes.ways_to_wait)
understudy_stage(released compatibility.*)
understudy_stage(packages install.*)
understudy_stage(browser ui.*)
understudy_stage(models model)
understudy_stage(gcc containers.O* gcc.*)
understudy_stage(optimized optimized.* sweep)
understudy_stage(headers compatibility.job_service_header_only)

# The usual times above a minute, in seconds on an idle host with two slow processors.
understudy_usual_time(150
  docs.commands docs.tutorial example.cluster_demo.paused example.node.quiet_watcher
  example.node.scale install.* processes.identity processes.ways_to_wait testing.seeds
  ui.browser ui.chat compatibility.released_core compatibility.ticket_shop)
understudy_usual_time(300 install.consume_fetched install.fetched_manual model sweep)
