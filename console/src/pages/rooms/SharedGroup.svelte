<script lang="ts">
  import { count, duration, time } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Facts, figure, Heading, Problem, Table, Tabs, type Column } from '$ui';
  import { ask, roomLink } from './api';
  import DeadLetters from './DeadLetters.svelte';
  import Delete from './Delete.svelte';
  import type { SharedGroup } from './groups';
  import LagChart from './LagChart.svelte';
  import Pending from './Pending.svelte';

  let { room, group }: { room: string; group: string } = $props();

  const TABS = { members: 'Members', pending: 'Pending', dead: 'Dead letters' };
  const tab = $derived(route.get('tab') ?? 'members');
  const back = $derived({ title: room, href: roomLink(room, 'groups') });
  const stats = new Poll(async (signal) => {
    const found = await ask<SharedGroup | { type: 'exclusive' }>('stream.group', { room, group }, signal);
    if (found.type === 'shared') return found;
    if (!signal.aborted) route.replace({ name: undefined });
  });
  const columns: Column<SharedGroup['consumers'][number]>[] = [
    { title: 'Member', text: ({ name }) => name, sort: ({ name }) => name },
    figure('Pending', 8, ({ pending }) => pending),
    { title: 'Last seen', text: (row) => time(row.seen_at), sort: (row) => row.seen_at, width: 13 },
  ];
</script>

<Heading title={group} {back}>
  {#if stats.value}
    <span class="badge muted">shared group</span>
    <Delete
      what="the group {group}"
      along="its position and dead letters"
      command="stream.group_delete"
      args={{ room, group }}
      then={back.href}
    />
  {/if}
</Heading>
<Problem error={stats.error} />
{#if stats.value}
  {@const { lag, pending, dead_letters, consumers, counts, settings } = stats.value}
  {#if lag > 0 && consumers.length === 0}
    <p class="banner warn">The group has unread events and no members. Start a consumer.</p>
  {/if}
  <Facts
    tiles
    facts={[
      { name: 'Lag', value: count(lag), note: 'unread events' },
      {
        name: 'Pending',
        value: count(pending),
        note: settings.lease_ms ? `lease of ${duration(settings.lease_ms)}` : 'no lease',
      },
      {
        name: 'Dead letters',
        value: count(dead_letters),
        note: settings.max_deliveries ? `after delivery ${settings.max_deliveries}` : '',
      },
      { name: 'Acknowledged', value: count(counts.acked), note: `${count(counts.redelivered)} redelivered` },
    ]}
  />
  <Tabs tabs={TABS} current={tab} keep={{ name: room, group }} />
  {#if tab === 'dead'}
    <DeadLetters {room} {group} ondone={stats.refresh} />
  {:else if tab === 'pending'}
    <Pending {room} {group} />
  {:else}
    <Table
      label="Members"
      rows={consumers}
      {columns}
      key={({ name }) => name}
      lines={8}
      empty="No member has asked for events."
    />
    <LagChart figures={{ lag: stats.value.lag, pending, 'dead letters': dead_letters }} />
  {/if}
{/if}
