<script lang="ts">
  import { count, time } from '$lib/format';
  import { route } from '$lib/route.svelte';
  import { Table, type Column } from '$ui';
  import { MediaQuery } from 'svelte/reactivity';
  import { path } from 'synap-client';
  import type { TabProps } from '../tabs';
  import Level from '../Level.svelte';
  import { FURTHER_PROJECTS, linesLink, names } from './address';
  import Calculated from './Calculated.svelte';
  import Lanes, { laneName } from './Lanes.svelte';
  import Nothing from './Nothing.svelte';
  import type { Lane, Timeline, TimelineEntry } from './types';

  let { id }: TabProps = $props();

  const ENTRIES_MAX = 500;
  const BARS_MAX = 200;
  const CONTEXT_MS = 5000;
  const fields = [
    { name: 'search', label: 'Text', placeholder: 'words to match' },
    FURTHER_PROJECTS,
    { name: 'skew_max', label: 'Max clock skew', options: { '': '10 min', '26h': '26 h, for time zones' } },
  ];
  const body = $derived({
    search: route.get('search'),
    projects: names('projects'),
    source__in: names('sources'),
    reference: route.get('reference'),
    apply_skew: route.get('skew') === 'true',
    skew_max_ms: 3_600_000 * parseInt(route.get('skew_max') ?? '') || undefined,
    limit: ENTRIES_MAX,
    buckets: BARS_MAX,
  });
  const narrow = new MediaQuery('width < 48rem');

  function columns(lanes: Lane[]): Column<TimelineEntry>[] {
    const laneOf = (entry: TimelineEntry) =>
      lanes.find(({ project, source }) => project === entry.project && source === entry.source) ?? entry;
    const message: Column<TimelineEntry> = {
      title: 'Message',
      text: ({ message }) => message,
      href: ({ project, source, logged_ms }) =>
        linesLink(project, { source, from: logged_ms - CONTEXT_MS, to: logged_ms + CONTEXT_MS }),
      mono: true,
    };
    const others: Column<TimelineEntry>[] = [
      { title: 'Time', text: ({ time_ms }) => time(time_ms), width: 13, mono: true },
      { title: 'Source', text: (entry) => laneName(laneOf(entry), id), width: 9 },
      { title: 'Level', cell: level, width: 5.5 },
      { title: 'Entries', text: (entry) => count(entry.count), numeric: true, width: 5.5 },
    ];
    return narrow.current ? [{ ...message, width: 18 }, ...others] : [...others, message];
  }
</script>

{#snippet level(entry: TimelineEntry)}<Level level={entry.level} />{/snippet}

<Calculated route={path`/${id}/multi-log`} {fields} {body}>
  {#snippet choices()}
    <div class="row">
      <label class="row">
        <input
          type="checkbox"
          role="switch"
          bind:checked={() => body.apply_skew, (on) => route.replace({ skew: on ? 'true' : undefined })}
        />
        Correct the times by the estimated skew
      </label>
      {#if body.source__in || body.reference}
        <a href={route.with({ sources: undefined, reference: undefined })}> Show all sources </a>
      {/if}
    </div>
  {/snippet}
  {#snippet children(timeline: Timeline)}
    {#if timeline.sources.length === 0}
      <Nothing project={id} records={0} />
    {:else}
      <Lanes {timeline} project={id} />
      <Table
        label="Important entries"
        rows={timeline.entries}
        columns={columns(timeline.sources)}
        key={(entry) => entry}
        empty="No entries."
      />
      <p class="muted">
        A row is the first entry of a pattern; warnings and errors have one for each bar.
        {#if timeline.entries.length === ENTRIES_MAX}
          Only the {ENTRIES_MAX} most important rows are shown; choose a shorter range.
        {/if}
      </p>
    {/if}
  {/snippet}
</Calculated>
