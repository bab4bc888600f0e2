<script lang="ts">
  import { count, percent, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Cut, Problem, Table, type Column } from '$ui';
  import { path } from 'synap-client';
  import { LEVEL_CHOICES, list } from './api';
  import Rules from './classes/Rules.svelte';
  import Severity from './classes/Severity.svelte';
  import { CATEGORIES, SEVERITIES } from './classes/types';
  import Filter from './Filter.svelte';
  import Level from './Level.svelte';
  import Details, { type Pattern } from './Pattern.svelte';
  import type { TabProps } from './tabs';

  let { id }: TabProps = $props();

  const search = $derived(route.get('search'));
  const level = $derived(route.get('level'));
  const category = $derived(route.get('category'));
  const severity = $derived(route.get('severity'));
  const order = $derived(route.get('order'));
  const ignored = $derived(route.get('ignored'));
  const selected = $derived(route.get('pattern'));
  // The server reads all patterns for each list, so it is asked rarely.
  const patterns = new Poll((signal) => {
    const filters = { search, severity__gte: level, category, class_severity__gte: severity, ignored };
    const query = { ...filters, order_by: order ?? 'count', order: 'desc' };
    return list<Pattern>(path`/${id}/patterns`, query, signal);
  }, 10_000);

  const orders = { '': 'Most frequent', last_seen_ms: 'Last seen', first_seen_ms: 'Newest patterns' };
  const severities = { '': 'All', ...Object.fromEntries(SEVERITIES.map((each) => [each, `≥ ${each}`])) };
  const columns: Column<Pattern>[] = [
    { title: 'Entries', text: (row) => count(row.count), numeric: true, width: 6.5 },
    { title: 'Level', cell: highestLevel, width: 5 },
    {
      title: 'Pattern',
      text: (row) => row.name ?? row.template,
      href: (row) => route.with({ pattern: row.id }),
      mono: true,
    },
    { title: 'Category (confidence)', cell: verdict, width: 13 },
    { title: 'Severity', cell: classSeverity, width: 6 },
    { title: 'Last seen', text: (row) => second(row.last_seen_ms).slice(0, 16), width: 10 },
  ];

  let editsRules = $state(false);
  let details = $state<Details>();

  function rulesSaved() {
    if (details) details.refresh();
    else patterns.refresh();
  }
</script>

{#snippet verdict({ category, confidence }: Pattern)}
  {#if category !== 'none'}{category} <span class="muted">{percent(confidence)}</span>{/if}
{/snippet}
{#snippet classSeverity(row: Pattern)}<Severity severity={row.class_severity} />{/snippet}
{#snippet highestLevel(row: Pattern)}<Level level={row.severity} />{/snippet}

{#if selected}{#key selected}<Details
      bind:this={details}
      project={id}
      id={selected}
      onchange={patterns.refresh}
    />{/key}{/if}
<Filter
  fields={[
    { name: 'search', label: 'Search' },
    { name: 'level', label: 'Level', options: LEVEL_CHOICES },
    { name: 'category', label: 'Category', options: { '': 'All', ...CATEGORIES } },
    { name: 'severity', label: 'Severity', options: severities },
    { name: 'order', label: 'Order', options: orders },
    { name: 'ignored', label: 'Show', options: { '': 'Not ignored', true: 'Ignored' } },
  ]}
/>
<Problem error={patterns.error} />
<Table
  label="Patterns"
  rows={patterns.value?.rows}
  {columns}
  key={(row) => row.id}
  selected={(row) => row.id === selected}
  empty={search || level || category || severity || ignored
    ? 'No pattern matches.'
    : 'No patterns yet. They are found as lines arrive.'}
/>
<Cut list={patterns.value} advice="Search to find more." />
{#if editsRules}
  <Rules project={id} onsaved={rulesSaved} onclose={() => (editsRules = false)} />
{/if}
<div><button aria-expanded={editsRules} onclick={() => (editsRules = true)}>Classification rules</button></div>
