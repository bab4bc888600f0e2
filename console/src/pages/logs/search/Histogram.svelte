<!-- @component The records of a search over time. Dragging over it chooses a range. -->
<script lang="ts">
  import { duration, plural, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Chart, Problem } from '$ui';
  import { path } from 'synap-client';
  import { call } from '../api';
  import { rangeParameters } from '../range';
  import type { Histogram, Query } from './query';

  let { project, query }: { project: string; query: Query } = $props();

  const histogram = new Poll(
    (signal) =>
      call<Histogram>('GET', path`/${project}/search/histogram`, { query: { ...query, order: undefined }, signal }),
    Infinity,
  );
  const buckets = $derived(histogram.value?.buckets ?? []);
  const stepMs = $derived(histogram.value?.step_ms ?? 0);

  /** Each bar is drawn in front of the one before it, which includes it. */
  const heights = $derived.by(() => {
    const of = (...levels: string[]) =>
      buckets.map(({ counts }) => levels.reduce((sum, level) => sum + (counts[level] ?? 0), 0));
    return [buckets.map(({ count }) => count), of('warn', 'error', 'fatal'), of('error', 'fatal')];
  });

  function select(first: number, last: number) {
    const startMs = buckets[0]?.start_ms ?? 0;
    route.go(route.with(rangeParameters({ from: startMs + first * stepMs, to: startMs + (last + 1) * stepMs })));
  }
</script>

<div class="stack">
  <Problem error={histogram.error} />
  {#if histogram.value}
    {const { partial, total } = $derived(histogram.value)}
    <Chart
      title="{partial ? 'At least ' : ''}{plural(total, 'record')}, {duration(stepMs)} per bar"
      lines={['all', 'warn and above', 'error and above']}
      colors={['line-0', 'line-1', 'bad']}
      columns={[buckets.map(({ start_ms }) => (start_ms + stepMs / 2) / 1000), ...heights]}
      totals={heights.map((line) => line.reduce((a, b) => a + b, 0))}
      bars
      onselect={select}
    />
    <small class="muted">From {second(buckets[0]?.start_ms)}. Drag over the chart to zoom in.</small>
  {/if}
</div>

<style>
  div {
    gap: 0.25rem;
  }
</style>
