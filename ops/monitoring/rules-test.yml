# promtool test rules rules-test.yml
# In each case all is well for ten minutes; then that one alert fires, and no other.
rule_files: [rules.yml]
tests:
  - name: NeedsSomebodyNow
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast",cluster="acme",instance="l1"}', values: 1x70}
      - {series: 'holdfast_protected_index{cluster="acme",instance="l1"}', values: 7x70}
      - {series: 'holdfast_needs_somebody{cluster="acme",instance="l1",kind="missed-backup",subject="client db1"}', values: _x10 1x60}
      - {series: 'holdfast_needs_somebody{cluster="acme",instance="d1",kind="missed-backup",subject="client db1"}', values: _x10 1x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 11m, exp_samples: []}
      - expr: ALERTS
        eval_time: 13m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNeedsSomebodyNow",alertstate="firing",severity="critical",cluster="acme",kind="missed-backup",subject="client db1"}', value: 1}
  - name: NeedsSomebody
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast",cluster="acme",instance="l1"}', values: 1x70}
      - {series: 'holdfast_protected_index{cluster="acme",instance="l1"}', values: 7x70}
      - {series: 'holdfast_needs_somebody{cluster="acme",instance="l1",kind="disk",subject="node l1"}', values: _x10 1x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 19m, exp_samples: []}
      - expr: ALERTS
        eval_time: 21m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNeedsSomebody",alertstate="firing",severity="warning",cluster="acme",kind="disk",subject="node l1"}', value: 1}
  - name: NodeDown
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast",cluster="acme",instance="l1"}', values: 1x70}
      - {series: 'holdfast_protected_index{cluster="acme",instance="l1"}', values: 7x70}
      - {series: 'up{job="holdfast",cluster="acme",instance="d1"}', values: 1x9 0x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: ALERTS
        eval_time: 16m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNodeDown",alertstate="firing",severity="warning",cluster="acme",instance="d1",job="holdfast"}', value: 1}
  - name: NobodyLeads
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast",cluster="acme",instance="l1"}', values: 1x70}
      - {series: 'holdfast_protected_index{cluster="acme",instance="l1"}', values: 7x9 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 11m, exp_samples: []}
      - expr: ALERTS
        eval_time: 13m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNobodyLeads",alertstate="firing",severity="critical",cluster="acme"}', value: 1}
  - name: TwoSitesActive
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast",cluster="acme",instance="l1"}', values: 1x70}
      - {series: 'holdfast_protected_index{cluster="acme",instance="l1"}', values: 7x70}
      - {series: 'holdfast_site{cluster="acme",instance="l1",site="local",role="ACTIVE"}', values: 1x70}
      - {series: 'holdfast_site{cluster="acme",instance="d1",site="dr",role="ACTIVE"}', values: _x10 1x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 11m, exp_samples: []}
      - expr: ALERTS
        eval_time: 13m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastTwoSitesActive",alertstate="firing",severity="critical",cluster="acme"}', value: 1}
  - name: NewEpoch
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast",cluster="acme",instance="l1"}', values: 1x70}
      - {series: 'holdfast_protected_index{cluster="acme",instance="l1"}', values: 7x70}
      - {series: 'holdfast_epoch{cluster="acme",instance="l1",site="local"}', values: 1x9 stale}
      - {series: 'holdfast_epoch{cluster="acme",instance="l1",site="dr"}', values: _x10 2x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: ALERTS
        eval_time: 11m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNewEpoch",alertstate="firing",severity="warning",cluster="acme"}', value: 1}
  - name: NotScraped
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast",cluster="acme",instance="l1"}', values: 1x9 stale}
      - {series: 'holdfast_protected_index{cluster="acme",instance="l1"}', values: 7x70}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: ALERTS
        eval_time: 16m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastNotScraped",alertstate="firing",severity="critical",job="holdfast"}', value: 1}
