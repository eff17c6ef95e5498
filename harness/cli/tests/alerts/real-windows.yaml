# For `promtool test rules`: the alerts with their real windows, a quota of 2 GiB, 4 GB of memory, and a scrape every 30 s.
rule_files: [../../../../scenarios/design-monitoring/alerts.yaml]
evaluation_interval: 30s
tests:
  - name: etcd fills within 3 hours
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 0+6000000x360 }
    promql_expr_test:
      - { expr: &firing 'group by (alertname) (ALERTS{alertstate="firing", alertname!="MetricsMissing"})', eval_time: 80m, exp_samples: [] }
      - { expr: *firing, eval_time: 95m, exp_samples: [{ labels: '{alertname="EtcdHalfFull"}', value: 1 }] }
      - { expr: *firing, eval_time: 155m, exp_samples: [{ labels: '{alertname="EtcdHalfFull"}', value: 1 }, { labels: '{alertname="EtcdFillingFast"}', value: 1 }] }
  - name: etcd fills within 10 minutes
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e7x20 10000000+107000000x20 }
    promql_expr_test:
      - { expr: *firing, eval_time: 12m, exp_samples: [] }
      - { expr: *firing, eval_time: 14m, exp_samples: [{ labels: '{alertname="EtcdFillingFast"}', value: 1 }] }
  - name: etcd is full after a minute, which is too fast
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e7x20 1.1e9 2.15e9x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 11m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="EtcdFillingFast"}', value: 1 }] }
  - name: writes to etcd stall once, and later stay slow; slow LISTs do not count
    interval: 30s
    input_series:
      - { series: 'etcd_request_duration_seconds_count{job="apiserver", instance="a", operation="update"}', values: 0+300x120 }
      - { series: 'etcd_request_duration_seconds_sum{job="apiserver", instance="a", operation="update"}', values: 0+3x19 2000+3x39 2200+150x60 }
      - { series: 'etcd_request_duration_seconds_count{job="apiserver", instance="a", operation="list"}', values: 0+300x120 }
      - { series: 'etcd_request_duration_seconds_sum{job="apiserver", instance="a", operation="list"}', values: 0+900x120 }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing", alertname="EtcdSlow"}[1h])', eval_time: 35m, exp_samples: [] }
      - { expr: *firing, eval_time: 45m, exp_samples: [{ labels: '{alertname="EtcdSlow"}', value: 1 }] }
  - name: a kind grows, and then stops
    interval: 30s
    input_series:
      - { series: 'apiserver_resource_size_estimate_bytes{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 0+200000x240 48000000x160 }
    promql_expr_test:
      - { expr: *firing, eval_time: 95m, exp_samples: [] }
      - { expr: *firing, eval_time: 105m, exp_samples: [{ labels: '{alertname="CustomResourceGrowing"}', value: 1 }] }
      - { expr: *firing, eval_time: 160m, exp_samples: [] }
  - name: memory fills within an hour, and another process does not count
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x400 }
      - { series: 'process_resident_memory_bytes{job="apiserver", instance="a"}', values: 400000000+30000000x120 }
      - { series: 'process_resident_memory_bytes{job="other", instance="b"}', values: 9e9x120 }
    promql_expr_test:
      - { expr: *firing, eval_time: 35m, exp_samples: [] }
      - { expr: *firing, eval_time: 41m, exp_samples: [{ labels: '{alertname="ApiServerMemoryHigh"}', value: 1 }] }
  - name: a storm gets the server killed within a minute, which is too fast
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x400 }
      - { series: 'process_resident_memory_bytes{job="apiserver", instance="a"}', values: 1e9x20 3.9e9 3e8 3.9e9 3e8 1e9x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 11m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [] }
      - { expr: *firing, eval_time: 14m, exp_samples: [] }
  - name: the watchers of a storm, until they get a priority level
    interval: 30s
    input_series:
      - { series: 'apiserver_resource_size_estimate_bytes{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 2e7x80 }
      - { series: 'apiserver_longrunning_requests{job="apiserver", instance="a", group="shop.example.com", resource="orders", verb="WATCH", scope="cluster"}', values: 2x20 40x60 }
      - { series: 'apiserver_flowcontrol_nominal_limit_seats{job="apiserver", instance="a", priority_level="shop-lists"}', values: _x40 3x40 }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 17m, exp_samples: [{ labels: '{alertname="TooManyWatchers"}', value: 1 }] }
      - { expr: *firing, eval_time: 22m, exp_samples: [] }
  - name: the watchers of a storm, until the chart gives their whole group a level
    interval: 30s
    input_series:
      - { series: 'apiserver_resource_size_estimate_bytes{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 2e7x80 }
      - { series: 'apiserver_longrunning_requests{job="apiserver", instance="a", group="shop.example.com", resource="orders", verb="WATCH", scope="cluster"}', values: 2x20 40x60 }
      - { series: 'apiserver_flowcontrol_nominal_limit_seats{job="apiserver", instance="a", priority_level="shop.example.org-lists"}', values: 3x80 }
      - { series: 'apiserver_flowcontrol_nominal_limit_seats{job="apiserver", instance="a", priority_level="shop.example.com-lists.tenant-1"}', values: 3x80 }
      - { series: 'apiserver_flowcontrol_nominal_limit_seats{job="apiserver", instance="a", priority_level="shop.example.com-backup-lists"}', values: 3x80 }
      - { series: 'apiserver_flowcontrol_nominal_limit_seats{job="apiserver", instance="a", priority_level="shop.example.com-lists"}', values: _x40 3x40 }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 17m, exp_samples: [{ labels: '{alertname="TooManyWatchers"}', value: 1 }] }
      - { expr: *firing, eval_time: 22m, exp_samples: [] }
  - name: so many watchers that a priority level does not help
    interval: 30s
    input_series:
      - { series: 'apiserver_resource_size_estimate_bytes{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 2e7x40 }
      - { series: 'apiserver_longrunning_requests{job="apiserver", instance="a", group="shop.example.com", resource="orders", verb="WATCH", scope="cluster"}', values: 300x40 }
      - { series: 'apiserver_flowcontrol_nominal_limit_seats{job="apiserver", instance="a", priority_level="shop-lists"}', values: 3x40 }
    promql_expr_test:
      - { expr: *firing, eval_time: 6m, exp_samples: [{ labels: '{alertname="TooManyWatchers"}', value: 1 }] }
  - name: most objects are deleted
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x400 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 1000x20 700x60 100x40 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 45m, exp_samples: [{ labels: '{alertname="MassDeletion"}', value: 1 }] }
  - name: short-lived objects come and go
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x400 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 5x60 120x4 5x60 }
    promql_expr_test:
      - { expr: *firing, eval_time: 38m, exp_samples: [] }
      - { expr: *firing, eval_time: 46m, exp_samples: [] }
  - name: the CRD is deleted
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x400 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 1000x20 stale }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="apiextensions.k8s.io", resource="customresourcedefinitions"}', values: 9x20 8x20 }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="MassDeletion"}', value: 1 }] }
  - name: the API server is down, and then cannot count
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x20 stale _x19 1e8x40 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 1000x20 stale _x21 -1x10 1000x20 }
    promql_expr_test:
      - { expr: *firing, eval_time: 18m, exp_samples: [] }
      - { expr: *firing, eval_time: 25m, exp_samples: [] }
  - name: a tenth of the updates conflict, and then half
    interval: 30s
    input_series:
      - { series: 'apiserver_request_total{job="apiserver", instance="a", group="shop.example.com", resource="orders", verb="PUT", code="200"}', values: 0+300x100 }
      - { series: 'apiserver_request_total{job="apiserver", instance="a", group="shop.example.com", resource="orders", verb="PUT", code="409"}', values: 0+30x40 1200+300x59 }
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
      - { expr: *firing, eval_time: 35m, exp_samples: [{ labels: '{alertname="UpdatesConflict"}', value: 1 }] }
  - name: a webhook fails twice, and later all the time
    interval: 30s
    input_series:
      - { series: 'apiserver_admission_webhook_fail_open_count{job="apiserver", instance="a", name="a"}', values: 0x10 1x4 2x35 2+5x40 }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [] }
      - { expr: *firing, eval_time: 33m, exp_samples: [{ labels: '{alertname="WebhookFailing"}', value: 1 }] }
  - name: the etcd members have files of different sizes, and each scrape has one of them
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 7e8x10 3e8x3 7e8x10 3e8x2 7e8 3e8x1 7e8x10 3e8x5 7e8x40 }
    promql_expr_test:
      - { expr: &ever 'group by (alertname) (max_over_time(ALERTS{alertstate="firing", alertname!="MetricsMissing"}[2h]))', eval_time: 40m, exp_samples: [] }
  - name: the API server cannot count a kind, and drops its series
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x400 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="apiextensions.k8s.io", resource="customresourcedefinitions"}', values: 9x80 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 1000x20 stale }
    promql_expr_test:
      - { expr: *ever, eval_time: 40m, exp_samples: [] }
  - name: a CI system prunes the objects of another group
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x400 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="tekton.dev", resource="taskruns"}', values: 1000x40 10x40 }
    promql_expr_test:
      - { expr: *ever, eval_time: 40m, exp_samples: [] }
  - name: each scrape reaches one of two API servers, which have old failures
    interval: 30s
    input_series:
      - { series: 'apiserver_admission_webhook_fail_open_count{job="apiserver", instance="a", name="a"}', values: &twoServers 1200 2000 1200 2000 2000 1200 1200 1200 1200 2000 2000 1200 1200 2000 2000 1200 1200 2000 1200 1200 2000 2000 1200 1200 2000 2000 2000 1200 2000 2000 1200 1200 1200 2000 2000 1200 2000 1200 2000 2000 1200 2000 2000 2000 2000 2000 1200 1200 2000 2000 1200 1200 1200 2000 2000 2000 2000 1200 1200 1200 2000 1200 2000 2000 1200 2000 2000 2000 1200 2000 1200 1200 1200 2000 1200 1200 2000 1200 2000 2000 }
      - { series: 'apiserver_request_total{job="apiserver", instance="a", group="shop.example.com", resource="orders", verb="PUT", code="409"}', values: *twoServers }
      - { series: 'apiserver_flowcontrol_rejected_requests_total{job="apiserver", instance="a", priority_level="shop-lists"}', values: *twoServers }
    promql_expr_test:
      - { expr: *ever, eval_time: 39m, exp_samples: [] }
  - name: a tenant's level rejects for three minutes after a restart, and later all the time; another level does not count
    interval: 30s
    input_series:
      - { series: 'apiserver_flowcontrol_rejected_requests_total{job="apiserver", instance="a", priority_level="shop-lists.tenant-1"}', values: 0x20 0+20x6 120x30 120+1x40 }
      - { series: 'apiserver_flowcontrol_rejected_requests_total{job="apiserver", instance="a", priority_level="workload-low"}', values: 0+5x100 }
    promql_expr_test:
      - { expr: *ever, eval_time: 29m, exp_samples: [] }
      - { expr: *firing, eval_time: 38m, exp_samples: [{ labels: '{alertname="PriorityLevelRejects"}', value: 1 }] }
  - name: the same with a level of the chart
    interval: 30s
    input_series:
      - { series: 'apiserver_flowcontrol_rejected_requests_total{job="apiserver", instance="a", priority_level="shop.example.com-lists.tenant-1"}', values: 0x20 0+20x6 120x30 120+1x40 }
      - { series: 'apiserver_flowcontrol_rejected_requests_total{job="apiserver", instance="a", priority_level="workload-low"}', values: 0+5x100 }
    promql_expr_test:
      - { expr: *ever, eval_time: 29m, exp_samples: [] }
      - { expr: *firing, eval_time: 38m, exp_samples: [{ labels: '{alertname="PriorityLevelRejects"}', value: 1 }] }
  - name: all metrics are there, and later one is dropped
    interval: 30s
    input_series:
      - { series: 'apiserver_storage_size_bytes{job="apiserver", instance="a"}', values: 1e8x200 }
      - { series: 'process_resident_memory_bytes{job="apiserver", instance="a"}', values: 1e9x200 }
      - { series: 'etcd_request_duration_seconds_sum{job="apiserver", instance="a"}', values: 1x200 }
      - { series: 'apiserver_resource_size_estimate_bytes{job="apiserver", instance="a"}', values: 1x200 }
      - { series: 'apiserver_request_total{job="apiserver", instance="a"}', values: 1x200 }
      - { series: 'apiserver_flowcontrol_nominal_limit_seats{job="apiserver", instance="a"}', values: 1x200 }
      - { series: 'apiserver_resource_objects{job="apiserver", instance="a", group="shop.example.com", resource="orders"}', values: 0x200 }
      - { series: 'apiserver_longrunning_requests{job="apiserver", instance="a"}', values: 1x80 stale }
    promql_expr_test:
      - { expr: &missing 'group by (metric) (ALERTS{alertstate="firing", alertname="MetricsMissing"})', eval_time: 40m, exp_samples: [] }
      - { expr: *missing, eval_time: 75m, exp_samples: [{ labels: '{metric="apiserver_longrunning_requests"}', value: 1 }] }
  - name: only the counter of requests is there, as with the managed Prometheus of AKS
    interval: 30s
    input_series:
      - { series: 'apiserver_request_total{job="apiserver", instance="a"}', values: 1x200 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing", alertname="MetricsMissing"})', eval_time: 35m, exp_samples: [{ labels: "{}", value: 7 }] }
