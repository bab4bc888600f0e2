<!-- @component The runs of the built-in benchmark. The parameter `run` names the one that is shown; by default the latest. -->
<script lang="ts">
  import { bytes, duration, rate, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { call } from '$lib/rest';
  import { route } from '$lib/route.svelte';
  import { Action, Field, figure, Problem, Table, type Column } from '$ui';
  import Status from '../logs/alerts/Status.svelte';
  import { spanOf } from '../logs/alerts/text';
  import { change, save } from './api';

  interface Result {
    operation: string;
    per_second: number;
    p50_ms: number;
    p99_ms: number;
    slower_percent?: number;
    verdict?: string;
  }
  interface Run {
    id: string;
    status: string;
    started_ms: number;
    families: string[];
    clients: number;
    value_bytes: number;
    results: Result[];
    error?: string;
    measures: string;
  }

  const FAMILIES = { '': 'All', kv: 'Keys', queue: 'Queues', stream: 'Rooms', pubsub: 'Pub/sub' };
  const runs = new Poll(
    async (signal) => (await call<{ benchmarks: Run[] }>('GET', '/benchmarks', { signal })).benchmarks,
  );
  const shown = $derived(runs.value?.find(({ id }) => id === route.get('run')) ?? runs.value?.[0]);
  const form = $state({ family: '', time: '2s', clients: 1, value_bytes: 64 });

  const results: Column<Result>[] = [
    { title: 'Operation', text: (row) => row.operation, mono: true },
    figure('Rate', 7, (row) => row.per_second, rate),
    figure('p50', 7, (row) => row.p50_ms, duration),
    figure('p99', 7, (row) => row.p99_ms, duration),
    figure('Slower by', 8, (row) => row.slower_percent, change),
    { title: 'Verdict', cell: verdict, width: 8 },
  ];
  const columns: Column<Run>[] = [
    { title: 'Started', text: (row) => second(row.started_ms), href: ({ id }) => route.with({ run: id }), width: 11.5 },
    { title: 'Status', cell: status, width: 8 },
    { title: 'Families', text: (row) => row.families.join(', ') },
    figure('Clients', 6, (row) => row.clients),
    figure('Value', 6, (row) => row.value_bytes, bytes),
  ];

  async function send(path: string, body: object) {
    await call('POST', `/benchmarks${path}`, { body });
    route.replace({ run: undefined });
    await runs.refresh();
  }

  function start() {
    const { family, time, ...rest } = form;
    return send('', { ...rest, families: family ? [family] : undefined, duration_ms: spanOf(time, 'duration_ms') });
  }
</script>

{#snippet verdict(row: Result)}{#if row.verdict}<Status status={row.verdict} />{/if}{/snippet}
{#snippet status(row: Run)}<Status status={row.status} />{/snippet}

<div class="row">
  <Action label="Start a benchmark" submit="Start" primary run={start}>
    <p>Each client keeps a core busy. The benchmark writes under names of its own, and removes them afterwards.</p>
    <Field name="families" label="Family" options={FAMILIES} bind:value={form.family} />
    <Field name="duration_ms" label="Duration per operation" required bind:value={form.time} />
    <Field name="clients" label="Clients" type="number" min="1" max="8" bind:value={form.clients} />
    <Field
      name="value_bytes"
      label="Value size (bytes)"
      type="number"
      min="1"
      max="4096"
      bind:value={form.value_bytes}
    />
  </Action>
</div>
<Problem error={runs.error ?? shown?.error} />
{#if shown}
  {const { id } = $derived(shown)}
  <div class="row">
    <h2>Run of {second(shown.started_ms)}</h2>
    {@render status(shown)}
    {#if shown.status === 'running'}<Action label="Cancel the run" run={() => send(`/${id}/cancel`, {})} />{/if}
    <Action label="Save as HTML" run={() => save(`/benchmarks/${id}/report`, `benchmark-${id}.html`)} />
    <Action label="Save as JSON" run={() => save(`/benchmarks/${id}`, `benchmark-${id}.json`)} />
  </div>
  <Table label="Results" rows={shown.results} columns={results} key={(row) => row.operation} empty="No results." />
  <p class="muted">{shown.measures} Verdicts compare with the last completed run that had the same settings.</p>
{/if}
<Table
  label="Runs"
  rows={runs.value}
  {columns}
  key={({ id }) => id}
  selected={({ id }) => id === shown?.id}
  empty="No benchmark has run yet."
/>
