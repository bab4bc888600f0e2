<!-- @component The notifications that a channel has given up. -->
<script lang="ts">
  import { plural, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Action, Cut, Detail, Payload, Problem, Table, type Column } from '$ui';
  import { call, list } from '../api';
  import { alertsOf } from './types';

  interface Letter {
    message_id: string;
    reason: string;
    error: string;
    attempts: number;
    died_ms: number;
    notification?: { type: string; data: { rule: string } };
  }

  let { project, id, dropped, onchange }: { project: string; id: string; dropped: number; onchange: () => void } =
    $props();

  const all = $derived(alertsOf(project, 'channels', id, 'dead-letters'));
  const letters = new Poll((signal) => list<Letter>(all, { limit: 100 }, signal), 5000);
  let shown = $state.raw<Letter>();

  const columns: Column<Letter>[] = [
    {
      title: 'Notification',
      text: ({ notification: sent }) => (sent ? `${sent.data.rule}: ${sent.type}` : ''),
      width: 13,
    },
    { title: 'Error', text: (row) => `${row.error || row.reason} (${plural(row.attempts, 'attempt')})` },
    { title: 'Dead-lettered', text: ({ died_ms }) => second(died_ms), width: 11.5 },
    { title: 'Actions', cell: actions, width: 10.5 },
  ];

  async function change(method: string, route: string, done: string, body?: object) {
    const { count } = await call<{ count: number }>(method, route, { body });
    shown = undefined;
    letters.refresh();
    onchange();
    return `${done} ${plural(count, 'dead letter')}.`;
  }

  const redrive = (message_ids?: string[]) => change('POST', `${all}/redrive`, 'Redrove', { message_ids });
</script>

{#snippet actions(letter: Letter)}
  <button onclick={() => (shown = letter)}>Show</button>
  <Action label="Redrive" run={() => redrive([letter.message_id])} />
{/snippet}

<Detail title="Dead letters of {id}" onclose={() => route.replace({ channel: undefined })}>
  <Problem error={letters.error} />
  {#if dropped > 0}<p class="banner warn">The channel had no room for {plural(dropped, 'further dead letter')}.</p>{/if}
  <Table
    label="Dead letters"
    rows={letters.value?.rows}
    {columns}
    lines={6}
    key={(row) => row.message_id}
    empty="No dead letters."
  />
  <Cut list={letters.value} />
  {#if letters.value?.rows.length}
    <div class="row">
      <Action label="Redrive all" submit="Redrive" run={() => redrive()}>
        <p>The receiver gets all these notifications, also those of alerts that are resolved.</p>
      </Action>
      <Action label="Delete all" submit="Delete" danger run={() => change('DELETE', all, 'Deleted')}>
        <p>These notifications are never delivered.</p>
      </Action>
    </div>
  {/if}
  {#if shown}<Payload label="Notification" value={JSON.stringify(shown.notification ?? null)} />{/if}
</Detail>
