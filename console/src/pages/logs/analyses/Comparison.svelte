<!-- @component What has changed since an earlier analysis. -->
<script lang="ts">
  import { count, duration, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Cut, Facts, figure, Problem, Table, type Column } from '$ui';
  import { path } from 'synap-client';
  import { call, list } from '../api';
  import { title, type Analysis, type OfPattern, type Timing } from './api';

  interface Amounts {
    before: number;
    after: number;
  }
  interface Change extends OfPattern, Amounts {
    /** Of its share of all records. */
    factor: number | null;
  }
  interface Slower extends OfPattern {
    name: string;
    earlier_timing: Timing;
    timing: Timing;
    factor: number;
  }
  interface Comparison extends Record<'appeared' | 'vanished' | 'changed', Change[]> {
    records: Amounts;
    classes: Record<string, Amounts>;
    durations: Slower[];
    partial: boolean;
  }

  let { analysis, pattern }: { analysis: Analysis; pattern: Column<OfPattern> } = $props();

  const CHOICES_MAX = 100;
  const { project, id, created_ms } = $derived(analysis);
  const choices = new Poll((signal) => {
    const query = { status: 'completed', created_ms__lt: created_ms, limit: CHOICES_MAX };
    return list<Analysis>(path`/${project}/analyses`, query, signal);
  }, Infinity);
  const earlier = $derived.by(() => {
    const rows = choices.value?.rows ?? [];
    const alike = rows.find(({ kind, room }) => kind === analysis.kind && room === analysis.room);
    return route.get('earlier') ?? (alike ?? rows[0])?.id;
  });
  const comparison = new Poll(async (signal) => {
    if (!earlier) return undefined;
    return call<Comparison>('GET', path`/${project}/analyses/${id}/comparison`, { query: { earlier }, signal });
  }, Infinity);

  const amounts = ({ before, after }: Amounts) => `${count(before)} → ${count(after)}`;
  const times = (factor: number, up: string, down: string) =>
    factor > 1 ? `${count(factor)} times ${up}` : `${count(1 / factor)} times ${down}`;

  function change({ before, factor }: Change): string {
    if (factor === null) return before === 0 ? 'appeared' : 'vanished';
    return times(factor, 'more common', 'rarer');
  }

  // A pattern that has vanished has no lines in this analysis.
  const changes: Column<Change>[] = $derived([
    { ...pattern, href: undefined, cell: template },
    { title: 'Change', text: change, width: 14 },
    figure('Before', 7, ({ before }) => before),
    figure('After', 7, ({ after }) => after),
  ]);
  const durations = $derived<Column<Slower>[]>([
    pattern,
    { title: 'Field', text: ({ name }) => name, width: 7.5 },
    { title: 'Change', text: ({ factor }) => times(factor, 'slower', 'faster'), width: 11 },
    ...(['p50', 'p95'] as const).map((at) => ({
      title: at,
      text: (row: Slower) => `${duration(row.earlier_timing[`${at}_ms`])} → ${duration(row.timing[`${at}_ms`])}`,
      width: 11,
    })),
  ]);
</script>

{#snippet template(row: Change)}
  {#if row.after > 0 && pattern.href}<a href={pattern.href(row)}>{row.template}</a>{:else}{row.template}{/if}
{/snippet}

{#if earlier}
  <label class="row">
    Compare with
    <select bind:value={() => earlier, (chosen) => route.replace({ earlier: chosen })}>
      {#each choices.value?.rows ?? [] as each (each.id)}
        <option value={each.id}>{second(each.created_ms)}, {title(each)}</option>
      {/each}
    </select>
  </label>
  <Cut list={choices.value} />
{:else if choices.value}
  <p class="card">No earlier analysis is completed. A later one can be compared with this one.</p>
{/if}
<Problem error={choices.error ?? comparison.error} />
{#if comparison.value}
  {const { records, classes, appeared, vanished, changed, partial } = $derived(comparison.value)}
  {#if partial}<p class="banner warn">This comparison is partial, so changes may be missing.</p>{/if}
  <Facts
    tiles
    facts={Object.entries({ records, ...classes }).map(([name, each]) => ({ name, value: amounts(each) }))}
  />
  <Table
    label="Changed patterns"
    rows={[...appeared, ...changed, ...vanished]}
    columns={changes}
    key={(row) => row}
    empty="No pattern has appeared or vanished, or has doubled or halved its share."
  />
  <Table
    label="Changed durations"
    rows={comparison.value.durations}
    columns={durations}
    key={(row) => row}
    empty="No duration has clearly changed."
  />
{/if}

<style>
  select {
    min-width: 0;
  }
</style>
