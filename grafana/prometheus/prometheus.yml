global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules/*.yml

scrape_configs:
  # The dashboards and the alert SynapDown expect this name.
  - job_name: synap
    static_configs:
      # The name must be in the server's http.server_names.
      - targets: ['synap:15500']
    # For a server with accounts: a file with an API key that has the permission admin=read.
    # authorization:
    #   credentials_file: synap.key
