import type { Samples } from '$lib/history.svelte';
import { internalObjects } from '$lib/internal.svelte';
import { monitor } from '$lib/monitor.svelte';
import { isInternalName } from '$lib/names';
import { link } from '$lib/route.svelte';
import { ask, each, list, listRooms, names, type Listed } from './api';

export interface SharedGroup {
  type: 'shared';
  group: string;
  room: string;
  lag: number;
  pending: number;
  dead_letters: number;
  consumers: { name: string; pending: number; seen_at: number }[];
  counts: { acked: number; redelivered: number };
  settings: { lease_ms: number; max_deliveries: number };
  charts?: Samples;
}

export interface ExclusiveGroup {
  group_id: string;
  topic?: string;
  room?: string;
  lag: number;
  state: string;
  strategy: string;
  generation: number;
  members: { member_id: string; session_expires_at: number; partitions: number[] }[];
  partitions: {
    partition_id: number;
    member_id: string | null;
    offset: number | null;
    next_offset: number;
    lag: number;
  }[];
  charts?: Samples;
}

/** An event that a shared group has delivered and is not done with. */
export interface Delivery {
  offset: number;
  state: string;
  consumer: string | null;
  delivery_count: number;
  handed_out_at: number;
  last_error: string | null;
  reason?: string;
  died_at?: number;
  history: { ended_at: number; how: string; consumer: string | null }[];
}

/** A group of either kind in a list. */
export interface GroupRow {
  name: string;
  reads: string;
  href: string;
  members: number;
  lag: number;
  shared?: SharedGroup;
}

export const ASKED_MAX = 200;

function sharedRow(shared: SharedGroup): GroupRow {
  const { group, room, consumers, lag } = shared;
  const href = link('rooms', { name: room, group });
  return { name: group, reads: room, href, members: consumers.length, lag, shared };
}

function exclusiveRow({ group_id, topic, room, members, lag }: ExclusiveGroup): GroupRow {
  const href = link('rooms', { group: group_id });
  return { name: group_id, reads: topic ?? room ?? '', href, members: members.length, lag };
}

export async function groupsOfRoom(room: string, signal: AbortSignal): Promise<Listed<GroupRow>> {
  type Either = SharedGroup | (ExclusiveGroup & { type: 'exclusive'; group: string });
  const { rows, cut } = await list<Either>('stream.groups', { room }, signal);
  const row = (one: Either) => (one.type === 'shared' ? sharedRow(one) : exclusiveRow({ ...one, group_id: one.group }));
  return { rows: rows.map(row), cut };
}

export async function exclusiveGroups(signal: AbortSignal): Promise<Listed<GroupRow>> {
  const { rows, cut } = await names('group', '', signal, ASKED_MAX);
  const groups = await each(rows, (group) => ask<ExclusiveGroup>('group.stats', { group }, signal));
  return { rows: groups.map(exclusiveRow), cut };
}

/** No command lists the shared groups of all rooms. The metrics name those that the first rooms do not have. */
export async function allGroups(prefix: string, signal: AbortSignal): Promise<Listed<GroupRow>> {
  const all = internalObjects.shownFor(prefix);
  const wanted = (room: string) => room.startsWith(prefix) && (all || !isInternalName(room));
  const [rooms, exclusive] = await Promise.all([listRooms(prefix, signal, ASKED_MAX), exclusiveGroups(signal)]);
  const measured = rooms.cut ? (monitor.metrics?.samples('consumer_group_lag', { kind: 'shared' }) ?? []) : [];
  const named = [...new Set(measured.map(({ labels }) => labels.room ?? ''))].filter(wanted);
  const asked = new Set([...rooms.rows.map(({ room }) => room), ...named.slice(0, ASKED_MAX)]);
  const lists = await each([...asked], (room) => groupsOfRoom(room, signal));
  const shared = lists.flatMap(({ rows }) => rows.filter((row) => row.shared));
  return {
    rows: [...shared, ...exclusive.rows.filter(({ reads }) => wanted(reads))].sort((a, b) => b.lag - a.lag),
    cut: [rooms, exclusive, ...lists].some(({ cut }) => cut),
  };
}
