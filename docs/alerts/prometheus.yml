# Scrapes a Tercet cluster and loads its alert rules. Keep the job names, because the rules depend on them.
# Replace the targets with each daemon's --admin-listen address (`tercet local ps` shows the ports of a local cluster).
global:
  scrape_interval: 15s # the default of 1m also works, but alerts fire later
  evaluation_interval: 15s
rule_files: [tercet.rules.yml]
scrape_configs:
  - job_name: tercet-storage
    static_configs: [{targets: ["127.0.0.1:8200", "127.0.0.1:8201", "127.0.0.1:8202"]}]
  - job_name: tercet-memds
    static_configs: [{targets: ["127.0.0.1:8203", "127.0.0.1:8204"]}]
  - job_name: tercet-gac
    static_configs: [{targets: ["127.0.0.1:8205", "127.0.0.1:8206"]}]
  - job_name: tercet-router
    static_configs: [{targets: ["127.0.0.1:8207", "127.0.0.1:8208"]}]
  - job_name: tercet-archiver
    static_configs: [{targets: ["127.0.0.1:8209"]}]
  - job_name: tercet-scrubber
    static_configs: [{targets: ["127.0.0.1:8210"]}]
  - job_name: tercet-backup
    static_configs: [{targets: ["127.0.0.1:8227"]}]
  - job_name: tercet-streams
    static_configs: [{targets: ["127.0.0.1:8228"]}]
  - job_name: tercet-trigger
    static_configs: [{targets: ["127.0.0.1:8229"]}]
  - job_name: tercet-console
    static_configs: [{targets: ["127.0.0.1:8231"]}]
  - job_name: tercet-autoadmin
    static_configs: [{targets: ["127.0.0.1:8211"]}]
  - job_name: tercet-canary
    static_configs: [{targets: ["127.0.0.1:8212", "127.0.0.1:8213", "127.0.0.1:8214"]}]
  - job_name: tercet-replicator
    static_configs: [{targets: []}] # only in a region; a local one has "127.0.0.1:8230"
