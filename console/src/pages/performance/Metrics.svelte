<script lang="ts">
  import { Poll } from '$lib/poll.svelte';
  import { call } from '$lib/rest';
  import { figure, Problem, Table, type Column } from '$ui';
  import { labelsText } from '../logs/alerts/text';

  type Series = { labels: Record<string, string>; value: number; count?: number };
  type Metric = { name: string; type: string; help: string; series: Series[] };
  type Row = Metric & Series;

  const all = new Poll((signal) => call<{ metrics: Metric[] }>('GET', '/performance/metrics', { signal }));
  const rows = $derived(all.value?.metrics.flatMap((metric) => metric.series.map((each) => ({ ...metric, ...each }))));
  const columns: Column<Row>[] = [
    { title: 'Name', text: (row) => row.name, sort: (row) => row.name, mono: true },
    { title: 'Labels', text: (row) => labelsText(row.labels) },
    { title: 'Type', text: (row) => row.type, width: 7 },
    figure('Value or sum', 8.5, (row) => row.value),
    figure('Count', 7, (row) => row.count),
    { title: 'Description', text: (row) => row.help },
  ];
</script>

<Problem error={all.error} />
<Table
  label="Custom metrics"
  {rows}
  {columns}
  key={(row) => JSON.stringify([row.name, row.labels])}
  empty="No custom metrics. Programs record them with POST /api/v1/performance/metrics/NAME."
/>
