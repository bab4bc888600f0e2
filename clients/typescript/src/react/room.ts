import { SynapError, positive } from '../errors.js';
import type { RoomEvent } from '../events.js';
import { reload } from '../reload.js';
import type { EventPage, Rooms } from '../rooms.js';

export interface RoomState<T = unknown> {
  events: readonly RoomEvent<T>[];
  /** True until the stored events are read. */
  loading: boolean;
  /** Why the subscription has ended. */
  error: SynapError | undefined;
}

/** Reports the last events of a room after each change. The result ends that. */
export function watchRoom<T>(
  rooms: Pick<Rooms, 'follow' | 'read'>,
  room: string,
  limit: number,
  create: boolean,
  onChange: (state: RoomState<T>) => void,
): () => void {
  positive('limit', limit);
  const stop = new AbortController();
  const { signal } = stop;
  let events: RoomEvent<T>[] | undefined;
  const show = (error?: SynapError) => signal.aborted || onChange({ events: events ?? [], loading: false, error });

  async function readLast(): Promise<RoomEvent<T>[]> {
    const last: RoomEvent<T>[] = [];
    for (let from: string | number | null = 'last'; from !== null && last.length < limit;) {
      const page: EventPage<T> = await rooms.read<T>(
        room,
        { from, reverse: true, limit: limit - last.length },
        { signal },
      );
      last.push(...page.events);
      from = page.more ? page.nextOffset : null;
    }
    return last.reverse();
  }

  /** Live events wait for it, so none is missed between the read and the subscription. */
  async function load(): Promise<void> {
    events = await reload(readLast, signal);
    show();
  }

  const add = (event: RoomEvent<T>) => {
    if (event.offset <= (events?.at(-1)?.offset ?? -1)) return;
    events = [...(events ?? []), event].slice(-limit);
    show();
  };
  rooms.follow<T>(room, add, {
    create,
    signal,
    onOpen: () => events ?? load(),
    onGap: load,
    onError(error) {
      show(error.cause instanceof SynapError ? error.cause : error);
      stop.abort();
    },
  });
  return () => stop.abort();
}
