<script lang="ts">
  import { second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { Action, Problem, Table, type Column } from '$ui';
  import { call, list } from '../api';
  import AddSilence from './AddSilence.svelte';
  import Status from './Status.svelte';
  import { labelsText } from './text';
  import { alertsOf, type Labels } from './types';

  interface Silence {
    id: string;
    matchers: Labels;
    starts_ms: number;
    ends_ms: number;
    comment: string;
    state: string;
  }

  let { project }: { project: string } = $props();

  const silences = new Poll((signal) => list<Silence>(alertsOf(project, 'silences'), {}, signal), 5000);
  const columns: Column<Silence>[] = [
    { title: 'Matchers', text: ({ matchers }) => labelsText(matchers) || 'all alerts' },
    { title: 'State', cell: status, width: 6.5 },
    { title: 'From', text: ({ starts_ms }) => second(starts_ms), width: 11.5 },
    { title: 'Until', text: ({ ends_ms }) => second(ends_ms), width: 11.5 },
    { title: 'Comment', text: ({ comment }) => comment },
    { title: 'Actions', cell: actions, width: 6.5 },
  ];

  async function remove(id: string) {
    await call('DELETE', alertsOf(project, 'silences', id));
    silences.refresh();
    return 'The silence is deleted.';
  }
</script>

{#snippet status(row: Silence)}<Status status={row.state} />{/snippet}
{#snippet actions({ id }: Silence)}
  <Action label="Delete" title="Delete the silence" danger run={() => remove(id)}>
    <p>Alerts that it has held back are notified if they still fire.</p>
  </Action>
{/snippet}

<div><AddSilence {project} onadded={silences.refresh} /></div>
<Problem error={silences.error} />
<Table
  label="Silences"
  rows={silences.value?.rows}
  {columns}
  key={({ id }) => id}
  empty="No silences. A silence mutes notifications for a time, such as during a release."
/>
