# Assigns each test to its first stage, and names the slow tests.
#
# A pattern is the name of a test, or the start of names with a `*`. The longest pattern that
# matches a test counts. tools/stages/table.txt has the tier of each stage.

# A newcomer waits for this stage. Each further module or file with CAF adds up to a minute.
understudy_stage(first
  listener_puller.* membership_monitor.* raft_core.* request_forwarder.* scenarios.* storage.*
  structures.counters structures.limiter structures.locks structures.map structures.queue
  mailboxes.mailboxes
  named.named node.node simulator.short_sweep system.orders)

understudy_stage(modules
  actors.* admin.* api.* client.* containers.* core.* headers.* hostile.* http.* json.* leases.*
  mailboxes.* named.* node.* node_program.node_service observe.* options.* parts.* polling.*
  programs.* protocol.* recovery.* replica.* roster.* security.* service.* status.* structures.*
  style.* support.* testing.* tools.* topics.* transport.* wire.*
  example.check_history.* example.inspect.* example.nodectl.* example.play.* example.simulate.*)

understudy_stage(processes
  deploy.manifests monitoring.rules namespaces.* node_program.* processes.bank releases.stored_data
  system.* example.cluster_demo.* example.node.* named.few_threads
  service.callers_service service.customers service.handlers service.repairs
  service.reshaped service.sales service.topics)

understudy_stage(manual
  docs.* example.* install.prefix system.erasing)

understudy_stage(misuse compile_fail.*)
understudy_stage(random
  membership_monitor.evicting membership_monitor.monitor_walk membership_monitor.plan_walk
  request_forwarder.exactly_once storage.bit_flip storage.crash_matrix storage.disk_fault
  structures.counters_runs structures.limiter_runs structures.locks_runs structures.map_runs
  structures.queue_runs structures.topics_runs
  testing.burst_scenarios testing.linearizability testing.random_deployment)
understudy_stage(places
  deploy.* example.cluster_demo monitoring.* namespaces.zones node_program.proxy
  node_program.starting processes.* releases.stored_data.crashes system.worker_service)
understudy_stage(long
  namespaces.deploy.* node.layout_compilers node_program.quiet_watcher processes.identity
  processes.torture system.paused_demo testing.seeds)
understudy_stage(load node_program.scale service.bad_day service.overload service.ways_to_wait)
understudy_stage(disks disks.*)
understudy_stage(released
  compatibility.* odr.check releases.rolling_update system.orders_update system.ticket_shop)
understudy_stage(packages docs.tutorial install.*)
understudy_stage(browser ui.*)
understudy_stage(models model)
understudy_stage(gcc compatibility.job_service_header_only containers.O* gcc.*)
understudy_stage(optimized optimized.* sweep)

# The usual times above a minute, in seconds on an idle host with two slow processors.
understudy_usual_time(150
  compatibility.released_core docs.commands docs.tutorial install.* node_program.quiet_watcher
  node_program.scale processes.identity service.ways_to_wait system.paused_demo system.ticket_shop
  testing.seeds ui.browser ui.chat)
understudy_usual_time(300 disks.* install.consume_fetched model
  releases.rolling_update releases.stored_data* sweep)
