<script lang="ts">
  import { count, second } from '$lib/format';
  import { nameOf } from '$lib/names';
  import { figure, Table, type Column } from '$ui';
  import type { Stats, Worker } from './api';

  let { stats }: { stats: Stats } = $props();

  /** Several workers can have the same name. */
  const rows = $derived(stats.workers.map((worker, at) => ({ ...worker, at })));
  const name = ({ consumer, consumer_base64 }: Worker) => nameOf(consumer, consumer_base64) || '(unnamed)';
  const columns: Column<(typeof rows)[number]>[] = [
    { title: 'Worker', text: name, sort: name },
    figure('In flight', 7, (row) => row.in_flight),
    figure('Prefetch', 7, (row) => row.prefetch),
    {
      title: 'Connected since',
      width: 13,
      text: ({ connected_ms }) => (connected_ms === null ? 'only holds leases' : second(connected_ms)),
      sort: ({ connected_ms }) => connected_ms ?? 0,
    },
  ];
</script>

<Table
  label="Workers"
  {rows}
  {columns}
  key={({ at }) => at}
  empty="No worker is connected. A worker counts while it subscribes, waits in a receive, or holds a message."
/>
{#if stats.workers_connected > rows.length}
  <p class="muted">Only the first {count(rows.length)} of {count(stats.workers_connected)} are shown.</p>
{/if}
