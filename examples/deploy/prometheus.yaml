# Scrapes the nodes of node.toml. Add your Alertmanager under `alerting` to receive the alerts.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  # Each cluster needs its own job, with all voters and listeners as targets.
  - job_name: understudy
    static_configs:
      - targets: [a.example:8080, b.example:8080, c.example:8080]
    # A copy of the nodes' metrics.token, which reads no data.
    authorization: {credentials_file: /etc/prometheus/understudy.token}
    # For nodes with --http-certificate:
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/understudy-authority.pem}
