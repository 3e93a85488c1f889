# What Prometheus needs to watch a cluster; see docs/monitoring.md. Name every node.
rule_files: [rules.yml]
scrape_configs:
  - job_name: holdfast
    scheme: https
    scrape_interval: 1m
    tls_config:
      ca_file: /etc/prometheus/holdfast/ca.pem
      cert_file: /etc/prometheus/holdfast/cert.pem
      key_file: /etc/prometheus/holdfast/key.pem
    static_configs:
      - targets: ['backup1.acme.example:8443', 'backup2.dr.example:8443']
        labels: {cluster: acme}
