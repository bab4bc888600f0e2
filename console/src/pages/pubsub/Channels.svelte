<script lang="ts">
  import { count, plural } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { figure, Filter, Problem, ShowInternal, Table, type Column } from '$ui';
  import { listChannels, type Channel } from './api';

  const CHANNELS_MAX = 2000;
  const filter = $derived(route.get('filter') ?? '');
  const poll = new Poll((signal) => listChannels(filter, CHANNELS_MAX, signal));

  const columns: Column<Channel>[] = [
    {
      title: 'Channel',
      text: ({ name }) => name,
      href: ({ name }) => link('pubsub', { tab: 'monitor', channel: name }),
      sort: ({ name }) => name,
    },
    figure('Subscribers', 8.5, (row) => row.subscriptions),
  ];
</script>

<Problem error={poll.error} />
{#if poll.value?.missingGroups.length}
  <p class="banner warn" role="alert">
    The list is incomplete. It does not fully cover these shard groups: {poll.value.missingGroups.join(', ')}.
  </p>
{/if}
<div class="row">
  <Filter label="Filter by name" />
  {#if poll.value}
    {const { channels, total } = $derived(poll.value)}
    <span class="muted">
      {channels.length < total ? `The first ${count(channels.length)} of ` : ''}{plural(total, 'channel')}.
      Subscriptions to patterns are not listed.
    </span>
  {/if}
  <ShowInternal />
</div>
<Table
  label="Channels"
  rows={poll.value?.channels}
  {columns}
  key={({ name }) => name}
  empty={filter
    ? 'No channel matches this name.'
    : 'A channel exists while it has subscribers. Start the monitor, then publish a message.'}
/>
