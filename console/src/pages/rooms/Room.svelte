<script lang="ts">
  import { bytes, count, duration, time } from '$lib/format';
  import { hasSkipBetween } from '$lib/offsets';
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { Chart, Facts, Heading, Problem, Tabs } from '$ui';
  import { ask, type Room } from './api';
  import Delete from './Delete.svelte';
  import GroupList from './GroupList.svelte';
  import { groupsOfRoom } from './groups';
  import { Histogram } from './histogram';
  import Jump from './Jump.svelte';
  import LiveEvents from './LiveEvents.svelte';
  import NewGroup from './NewGroup.svelte';
  import PastEvents from './PastEvents.svelte';
  import Publish from './Publish.svelte';
  import { keeps, tiers } from './retention';
  import Settings from './Settings.svelte';

  let { room }: { room: string } = $props();

  const SPANS = { 0: 'All events', 900: 'Last 15 minutes', 3600: 'Last hour', 86400: 'Last day' };
  const tab = $derived(route.get('tab') ?? 'events');
  const from = $derived(route.get('from'));
  const span = $derived(route.get('span') ?? '0');
  const histogram = new Histogram();
  const info = new Poll((signal) => ask<Room>('stream.info', { room }, signal));
  const bars = new Poll(async (signal) => {
    const spanMs = 1000 * Number(span) || 0;
    if (tab === 'groups') return undefined;
    return histogram.of(await ask<Room>('stream.info', { room }, signal), spanMs, signal);
  });

  function refresh() {
    info.refresh();
    bars.refresh();
  }
</script>

<Heading title={room} back={{ title: 'Rooms', href: link('rooms') }}>
  {#if info.value}
    <Publish to={{ room }} ondone={refresh} />
    <NewGroup reads={{ room }} />
    <Settings kind="room" present={info.value} ondone={refresh} />
    <Delete
      what="the room {room}"
      along="its events and groups"
      command="stream.delete"
      internal={info.value.internal}
      args={{ room }}
      then={link('rooms')}
    />
  {/if}
</Heading>
<Problem error={info.error ?? bars.error} />
{#if info.value}
  {const { length, first_offset, next_offset, oldest_event_at, epoch } = $derived(info.value)}
  <Facts
    tiles
    facts={[
      { name: 'Events', value: count(length), note: length ? `offsets ${first_offset} to ${next_offset - 1}` : '' },
      { name: 'Size', value: bytes(info.value.bytes), note: `keeps ${keeps(info.value)}` },
      ...tiers(info.value, info.value.bytes, info.value.sealed_bytes ?? 0),
      {
        name: 'Oldest event age',
        value: duration(oldest_event_at && Math.max(0, Date.now() - oldest_event_at)),
        note: oldest_event_at ? time(oldest_event_at) : '',
      },
    ]}
  />
  {#if length > 0 && hasSkipBetween(first_offset, next_offset - 1)}
    <p class="muted">The offsets skip ahead after a crash or a restore, so that none is used twice.</p>
  {/if}
  <Tabs tabs={{ events: 'Events', groups: 'Consumer groups' }} current={tab} keep={{ name: room }} />
  {#if tab === 'groups'}
    <GroupList load={(signal) => groupsOfRoom(room, signal)} />
  {:else}
    <div class="row">
      <Jump {room} />
      <select aria-label="Chart range" bind:value={() => span, (chosen) => route.replace({ span: chosen })}>
        {#each Object.entries(SPANS) as [seconds, title] (seconds)}<option value={seconds}>{title}</option>{/each}
      </select>
    </div>
    {#if bars.value && length > 0}
      <Chart title="Events per {duration(bars.value.widthMs)}" lines={['events']} columns={bars.value.columns} bars />
    {/if}
    {#key epoch}
      {#if from}<PastEvents {room} {from} />{:else}<LiveEvents {room} nextOffset={next_offset} />{/if}
    {/key}
  {/if}
{/if}

<style>
  .row {
    align-items: end;
    justify-content: space-between;
  }
</style>
