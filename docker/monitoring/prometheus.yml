# cluster.sh lists the containers in docker/production/targets/daemons.yml, each with the job name that the rules expect.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [/etc/alerts/tercet.rules.yml]
scrape_configs:
  - job_name: tercet
    file_sd_configs: [{files: [/etc/targets/daemons.yml]}]
alerting:
  alertmanagers:
    - file_sd_configs: [{files: [/etc/targets/alertmanagers.yml]}]
