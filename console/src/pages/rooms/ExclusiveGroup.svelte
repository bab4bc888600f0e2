<script lang="ts">
  import { count, time } from '$lib/format';
  import { History } from '$lib/history.svelte';
  import { Poll } from '$lib/poll.svelte';
  import { link } from '$lib/route.svelte';
  import { Action, Chart, Facts, Field, figure, Heading, Problem, Table, type Column } from '$ui';
  import { ask, roomLink, topicLink } from './api';
  import Delete from './Delete.svelte';
  import type { ExclusiveGroup } from './groups';

  let { group }: { group: string } = $props();

  type Partition = ExclusiveGroup['partitions'][number];
  const TARGETS = { earliest: 'the oldest events: read everything again', latest: 'the end: skip all unread events' };
  const back = { title: 'Consumer groups', href: link('rooms', { tab: 'groups' }) };
  const history = new History(1);
  const stats = new Poll(async (signal) => {
    const found = await ask<ExclusiveGroup>('group.stats', { group, ...history.wanted }, signal);
    history.addPast(found.charts, ['lag']).add([found.lag]);
    return found;
  });
  let to = $state('earliest');

  function unread({ partition_id, offset }: Partition): string {
    const name = stats.value?.room ?? `${stats.value?.topic}/${partition_id}`;
    return link('rooms', { name, from: String(offset ?? 0) });
  }

  const partitions: Column<Partition>[] = [
    {
      title: 'Partition',
      text: (row) => String(row.partition_id),
      href: unread,
      sort: (row) => row.partition_id,
      width: 7,
    },
    { title: 'Member', text: (row) => row.member_id ?? '(none)' },
    { title: 'Committed', text: (row) => String(row.offset ?? '–'), width: 8, numeric: true },
    { title: 'Next offset', text: (row) => String(row.next_offset), width: 8, numeric: true },
    figure('Lag', 8, ({ lag }) => lag),
  ];
  const members: Column<ExclusiveGroup['members'][number]>[] = [
    { title: 'Member', text: (row) => row.member_id },
    { title: 'Partitions', text: (row) => row.partitions.join(', ') },
    { title: 'Session expires', text: (row) => time(row.session_expires_at), width: 13 },
  ];

  async function reset() {
    await ask('group.reset', { group, to });
    stats.refresh();
    return 'The offsets are set.';
  }
</script>

<Heading title={group} {back}>
  {#if stats.value}
    <span class="badge muted">exclusive group</span>
    <Action label="Reset offsets" danger run={reset}>
      <p>The group {group} loses its committed offsets, and its members are assigned their partitions again.</p>
      <Field name="target" label="Move all offsets to" options={TARGETS} bind:value={to} />
    </Action>
    <Delete what="the group {group}" along="its offsets" command="group.delete" args={{ group }} then={back.href} />
  {/if}
</Heading>
<Problem error={stats.error} />
{#if stats.value}
  {const { topic, room = '', lag, state, generation, strategy } = $derived(stats.value)}
  {#if lag > 0 && stats.value.members.length === 0}
    <p class="banner warn">The group has unread events and no members. Start a consumer.</p>
  {/if}
  <Facts
    tiles
    facts={[
      { name: topic ? 'Topic' : 'Room', value: topic ?? room, href: topic ? topicLink(topic) : roomLink(room) },
      { name: 'Lag', value: count(lag), note: 'unread events' },
      { name: 'Members', value: count(stats.value.members.length), note: strategy.replace('_', ' ') },
      { name: 'State', value: state, note: `generation ${generation}` },
    ]}
  />
  <Table
    label="Partitions"
    rows={stats.value.partitions}
    columns={partitions}
    key={(row) => row.partition_id}
    lines={8}
    empty="None."
  />
  <Table
    label="Members"
    rows={stats.value.members}
    columns={members}
    key={(row) => row.member_id}
    lines={8}
    empty="No member has joined."
  />
  <Chart title="Lag" lines={['unread events']} columns={history.columns} />
{/if}
