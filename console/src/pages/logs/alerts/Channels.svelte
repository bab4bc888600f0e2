<script lang="ts">
  import { count } from '$lib/format';
  import { link, route } from '$lib/route.svelte';
  import { Action, Detail, figure, Table, type Column } from '$ui';
  import { call } from '../api';
  import ChannelForm from './ChannelForm.svelte';
  import DeadLetters from './DeadLetters.svelte';
  import { alertsOf, type Channel } from './types';

  let { project, channels, onchange }: { project: string; channels: Channel[] | undefined; onchange: () => void } =
    $props();

  const chosen = $derived(channels?.find(({ id }) => id === route.get('channel')));
  let made = $state.raw<{ id: string; secret: string }>();

  const columns: Column<Channel>[] = [
    { title: 'Channel', text: ({ id }) => id, width: 9 },
    { title: 'Destination', cell: target },
    figure('Waiting', 6, ({ waiting }) => waiting),
    {
      title: 'Dead letters',
      text: (row) => count(row.dead_letters),
      href: ({ id }) => route.with({ channel: id }),
      numeric: true,
      width: 8,
    },
    { title: 'Actions', cell: actions, width: 13 },
  ];

  function saved(id: string, secret?: string) {
    if (secret) made = { id, secret };
    onchange();
  }

  async function test(id: string) {
    const { status, error } = await call<{ status: string; error?: string }>(
      'POST',
      alertsOf(project, 'channels', id, 'test'),
    );
    onchange();
    if (status === 'failed') throw new Error(`The test has failed: ${error}`);
    return status === 'delivered'
      ? 'The test is delivered.'
      : 'The test is not delivered yet. If it fails, it becomes a dead letter.';
  }

  async function remove(id: string) {
    await call('DELETE', alertsOf(project, 'channels', id));
    onchange();
    return `The channel ${id} is deleted.`;
  }
</script>

{#snippet target({ type, room, url, to }: Channel)}
  <span class="muted">{type}</span>
  {#if room}<a href={link('rooms', { name: room })}>{room}</a>{:else}{url ?? to?.join(', ')}{/if}
{/snippet}
{#snippet actions(channel: Channel)}
  <Action label="Test" title="Test {channel.id}" run={() => test(channel.id)} />
  <ChannelForm {project} {channel} onsaved={saved} />
  <Action label="Delete" title="Delete the channel {channel.id}" danger run={() => remove(channel.id)}>
    <p>Its waiting notifications and its dead letters are lost.</p>
  </Action>
{/snippet}

<div><ChannelForm {project} onsaved={saved} /></div>
<Table
  label="Channels"
  rows={channels}
  {columns}
  key={({ id }) => id}
  selected={(row) => row === chosen}
  empty="No channels yet. A channel sends notifications to a room, a chat, a pager, a webhook or by e-mail."
/>
{#if made}
  <Detail title="Secret of {made.id}" onclose={() => (made = undefined)}>
    <p>The receiver checks signatures with this secret. Copy it: it is shown only once.</p>
    <code>{made.secret}</code>
  </Detail>
{/if}
{#if chosen}{#key chosen.id}<DeadLetters
      {project}
      id={chosen.id}
      dropped={chosen.dead_letters_dropped}
      {onchange}
    />{/key}{/if}
