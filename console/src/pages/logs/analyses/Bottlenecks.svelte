<script lang="ts">
  import { count, duration, percent, second } from '$lib/format';
  import { figure, Table, type Column } from '$ui';
  import type { Bottleneck, OfPattern } from './api';

  let { rows, pattern }: { rows: Bottleneck[]; pattern: Column<OfPattern> } = $props();

  const columns: Column<Bottleneck>[] = $derived([
    pattern,
    { title: 'Field', text: ({ name }) => name, width: 7.5 },
    figure('Share', 5, ({ share }) => share, percent),
    figure('Count', 6, (row) => row.count),
    ...(['p50', 'p95', 'p99'] as const).map((at) => figure<Bottleneck>(at, 5.8, (row) => row[`${at}_ms`], duration)),
    { title: 'Trend', text: trend, width: 8.5 },
  ]);

  function trend({ trend: { direction, factor } }: Bottleneck): string {
    return /rising|falling/.test(direction) ? `${direction}, × ${count(factor)}` : direction;
  }
</script>

<Table label="Bottlenecks" {rows} {columns} key={(row) => row} empty="No message has a duration, such as 12 ms." />
{#each rows as { template, change_points }, at (at)}
  {#each change_points as { time_ms, before_ms, after_ms } (time_ms)}
    <p class={['banner', { warn: after_ms > before_ms }]}>
      At {second(time_ms)}, <code>{template}</code> went from {duration(before_ms)} to {duration(after_ms)}.
    </p>
  {/each}
{/each}
{#if rows.length > 0}
  <p class="muted">
    Share is the part of the sum of all durations. Half of the durations are at most p50, and 95 % at most p95.
  </p>
{/if}
