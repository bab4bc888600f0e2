<script lang="ts">
  import { bytes, count } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { link } from '$lib/route.svelte';
  import { Facts, figure, Heading, Problem, Table, type Column } from '$ui';
  import { ask, roomLink, total, type Topic } from './api';
  import Delete from './Delete.svelte';
  import GroupList from './GroupList.svelte';
  import { exclusiveGroups } from './groups';
  import NewGroup from './NewGroup.svelte';
  import Publish from './Publish.svelte';
  import { keeps, tiers } from './retention';
  import Settings from './Settings.svelte';

  let { topic }: { topic: string } = $props();

  const back = { title: 'Topics', href: link('rooms', { tab: 'topics' }) };
  const stats = new Poll((signal) => ask<Topic>('topic.stats', { topic }, signal));
  const columns: Column<Topic['partitions'][number]>[] = [
    {
      title: 'Partition',
      text: ({ room }) => room,
      href: ({ room }) => roomLink(room),
      sort: (row) => row.partition_id,
    },
    figure('Events', 8, (row) => row.message_count),
    figure('Size', 7, (row) => row.total_bytes, bytes),
    { title: 'Next offset', text: (row) => String(row.next_offset), width: 8, numeric: true },
  ];

  async function groups(signal: AbortSignal) {
    const { rows, cut } = await exclusiveGroups(signal);
    return { rows: rows.filter(({ reads }) => reads === topic), cut };
  }
</script>

<Heading title={topic} {back}>
  {#if stats.value}
    <Publish to={{ topic }} ondone={stats.refresh} />
    <NewGroup reads={{ topic }} />
    <Settings kind="topic" present={stats.value} ondone={stats.refresh} />
    <Delete
      what="the topic {topic}"
      along="its events and groups"
      command="topic.delete"
      args={{ topic }}
      then={back.href}
    />
  {/if}
</Heading>
<Problem error={stats.error} />
{#if stats.value}
  <Facts
    tiles
    facts={[
      { name: 'Partitions', value: count(stats.value.partitions.length), note: 'one room each' },
      { name: 'Events', value: count(total(stats.value, 'message_count')) },
      { name: 'Size', value: bytes(total(stats.value, 'total_bytes')), note: `each keeps ${keeps(stats.value)}` },
      ...tiers(stats.value, total(stats.value, 'total_bytes'), total(stats.value, 'sealed_bytes')),
    ]}
  />
  <Table label="Partitions" rows={stats.value.partitions} {columns} key={({ room }) => room} empty="None." />
  <h2>Consumer groups</h2>
  <GroupList load={groups} />
{/if}
