<script lang="ts">
  import { Feed } from '$lib/feed.svelte';
  import { count, plural } from '$lib/format';
  import { textOfName } from '$lib/names';
  import { countBetween } from '$lib/offsets';
  import { Poll } from '$lib/poll.svelte';
  import { synap } from '$lib/session.svelte';
  import { Problem, Table } from '$ui';

  import { LINE_COLUMNS, lineOf, read, type Line, type StoredEvent } from './events';
  import Older from './Older.svelte';

  let { room, nextOffset }: { room: string; nextOffset: number } = $props();

  /** A room that is further ahead than this gets events faster than the page reads them. */
  const BEHIND_EVENTS_MAX = 10_000;
  const feed = new Feed<Line>();
  let missed = $state(false);
  let error = $state.raw<unknown>();
  /** The distance to the end of the room; unknown until an event has arrived live. */
  let received = $state<number>();
  const behind = $derived(received === undefined ? 0 : countBetween(received + 1, nextOffset));

  const start = new Poll(async (signal) => {
    const client = synap();
    const latest = await read(room, { reverse: true }, signal);
    signal.throwIfAborted();
    feed.clear();
    [missed, error, received] = [false, undefined, undefined];
    latest.toReversed().forEach(feed.add);
    client.subscribe<StoredEvent & { type: string }>(
      'stream.subscribe',
      { room: textOfName(room), from: latest[0] ? latest[0].offset + 1 : 'first' },
      (event) => {
        if (event.type !== 'event') return;
        received = event.offset;
        feed.add(lineOf(event));
      },
      { signal, onGap: () => (missed = true), onError: (failure) => (error = failure) },
    );
    return latest.length;
  }, Infinity);
</script>

<div class="row">
  <button onclick={() => (feed.paused = !feed.paused)}>{feed.paused ? 'Resume' : 'Pause'}</button>
  <Older {room} before={feed.rows.at(-1)?.offset ?? 0} />
  {#if error || behind > BEHIND_EVENTS_MAX}<button onclick={start.refresh}>Show the newest</button>{/if}
  <span class="muted">
    {feed.paused ? `Paused; ${plural(feed.waiting, 'event')} since then.` : 'Live, newest first.'}
    {#if feed.dropped > 0}The list keeps {count(feed.itemsMax)} events.{/if}
    {#if behind > BEHIND_EVENTS_MAX}It is {count(behind)} events behind the room.{/if}
  </span>
</div>
<Problem error={start.error ?? error} />
{#if missed}<p class="banner warn">
    The room has removed events before this list got them. The offsets show where.
  </p>{/if}
<Table
  label="Events"
  rows={feed.rows.length > 0 || start.value === 0 ? feed.rows : undefined}
  columns={LINE_COLUMNS}
  key={({ id }) => id}
  empty="No events yet. They appear here when they are published."
/>
