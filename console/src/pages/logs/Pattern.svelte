<!-- @component One pattern with its counts over time, its variables and its examples. -->
<script lang="ts" module>
  import type { Classified, Explained } from './classes/types';

  export interface Pattern extends Classified {
    id: string;
    template: string;
    name: string | null;
    ignored: boolean;
    count: number;
    severity: string;
    levels: Counts;
    first_seen_ms: number;
    last_seen_ms: number;
  }
</script>

<script lang="ts">
  import { count, plural, time } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Action, Chart, Facts, Field, Problem, type Fact } from '$ui';
  import { path } from 'synap-client';
  import { call, recordsLink, summary, type Counts } from './api';
  import Class from './classes/Class.svelte';
  import Help from './knowledge/Help.svelte';
  import { searchLink } from './search/query';
  import { bars, WIDTHS_MS, type Bucket } from './timeline';

  interface Variable {
    index: number;
    distinct: number;
    exact: boolean;
    top: { value: string; count: number }[];
    numbers: { min: number; p50: number; p99: number; max: number; unit: string } | null;
  }
  interface Details extends Pattern, Explained {
    timeline: Bucket[];
    examples: { text: string }[];
    variables: Variable[];
  }

  let { project, id, onchange }: { project: string; id: string; onchange: () => void } = $props();

  const TOP_SHOWN = 4;
  const pattern = new Poll((signal) => call<Details>('GET', path`/${project}/patterns/${id}`, { signal }), 5000);
  let chosen = $state<string>();
  let form = $state({ name: '', ignored: false });

  const charts = $derived(
    Object.entries(WIDTHS_MS).map(([per, width]) => ({ per, ...bars(pattern.value?.timeline ?? [], width) })),
  );
  const chart = $derived(charts.find(({ per, leftOut }) => (chosen ? per === chosen : leftOut === 0)) ?? charts.at(-1));

  function variable({ index, distinct, exact, top, numbers }: Variable): Fact {
    const frequent = top.slice(0, TOP_SHOWN).map((each) => `${each.value} (${count(each.count)})`);
    const spread = (['min', 'p50', 'p99', 'max'] as const).map((at) => `${at} ${count(numbers?.[at])}`);
    return {
      name: `Variable ${index}`,
      value: numbers && distinct > TOP_SHOWN ? `${spread.join(', ')} ${numbers.unit}` : frequent.join(', '),
      note: `${exact ? '' : 'about '}${plural(distinct, 'distinct value')}`,
    };
  }

  /** Also refreshes the list. */
  export function refresh() {
    pattern.refresh();
    onchange();
  }

  async function save() {
    const { applied } = await call<{ applied: boolean }>('PATCH', path`/${project}/patterns/${id}`, { body: form });
    refresh();
    return applied ? 'The pattern is saved.' : 'The worker is busy, and changes the pattern later.';
  }
</script>

<Problem error={pattern.error} />
{#if pattern.value && chart}
  {const { name, ignored, template, levels, first_seen_ms, last_seen_ms, variables, examples } = $derived(
    pattern.value,
  )}
  <section class="stack" aria-label="Pattern" tabindex="-1" {@attach (section) => section.focus()}>
    <div class="row">
      <h2><bdi>{name ?? template}</bdi></h2>
      <a href={recordsLink(project, { pattern: id })}>Show records</a>
      <a href={searchLink(project, { pattern_id: id })}>Search records</a>
      <Action
        label="Edit"
        title="Edit the pattern"
        submit="Save"
        onopen={() => (form = { name: name ?? '', ignored })}
        run={save}
      >
        <Field name="name" label="Name" bind:value={form.name} />
        <Field
          name="ignored"
          label="Ignore this pattern"
          type="checkbox"
          hint="Hides it from the list. Its lines are still stored and counted."
          bind:value={form.ignored}
        />
      </Action>
      <button onclick={() => route.replace({ pattern: undefined })}>Close</button>
    </div>
    <div class="columns">
      <div class="stack">
        <Chart title="Entries per {chart.per}" lines={['entries']} columns={chart.columns} bars />
        <div class="row" role="group" aria-label="Bucket width">
          {#each charts as { per } (per)}
            <button aria-pressed={per === chart.per} onclick={() => (chosen = per)}>{per}</button>
          {/each}
        </div>
        {#if chart.leftOut > 0}<p class="muted">
            This chart leaves out {plural(chart.leftOut, 'entry', 'entries')}.
          </p>{/if}
      </div>
      <div class="card stack">
        <Facts
          facts={[
            ...(name ? [{ name: 'Template', value: template }] : []),
            { name: 'Levels', value: summary(levels) },
            { name: 'First seen', value: time(first_seen_ms) },
            { name: 'Last seen', value: time(last_seen_ms) },
            ...variables.map(variable),
          ]}
        />
        <code class="muted">{examples[0]?.text}</code>
      </div>
    </div>
    <Help {project} {id} {name} {template} example={examples[0]?.text ?? ''} />
    <Class {project} {id} found={pattern.value} onchange={refresh} />
  </section>
{/if}

<style>
  section {
    outline: 0;
  }
  code {
    white-space: pre-wrap;
  }
  h2 {
    flex: 1 1 16rem;
  }
</style>
