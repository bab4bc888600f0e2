export interface Member {
  name: string;
  address: string;
  role: 'leader' | 'voter' | 'learner' | 'spare';
  answers: boolean;
  behind?: number;
  connections?: number;
  http_port?: number;
  advertised_http?: string;
  version?: string;
  other_limits?: string[];
  full_sync?: { stage: string };
}

export interface Status {
  /** The member that has answered. */
  node: string;
  group: number;
  /** Empty if there is none. */
  leader: string;
  term: number;
  feature_level: number;
  members: Member[];
}

export interface Group {
  group: number;
  /** Empty if the group does not answer. */
  leader: string;
  /** As name@host:port. */
  members: string[];
  shards: number[];
  leaving?: number[];
  keys?: number;
  used_bytes?: number;
}

export interface Rebalance {
  state: string;
  moved: number;
  pending: number;
  pending_bytes: number;
  pending_disk_bytes?: number;
  waits_for: string;
  obstacles: string[];
  groups: { group: number; bytes: number; planned_bytes: number; disk_bytes?: number; planned_disk_bytes?: number }[];
}

export const SHARDS = 64;

export function votersOf({ members }: Pick<Status, 'members'>) {
  const voters = members.filter(({ role }) => role === 'leader' || role === 'voter');
  const reachable = voters.filter(({ answers }) => answers).length;
  return { voters: voters.length, reachable, quorum: Math.floor(voters.length / 2) + 1 };
}

/** The leader, unless it is unreachable: the others name a failed leader until the election. */
export function leaderOf({ members }: Pick<Status, 'members'>): string | undefined {
  return members.find(({ role, answers }) => role === 'leader' && answers)?.name;
}

/** Where a member serves HTTP; undefined while it is down. */
export function urlOf({ address, http_port, advertised_http }: Member): string | undefined {
  if (http_port && advertised_http) return `${location.protocol}//${advertised_http}`;
  return http_port ? `${location.protocol}//${address.slice(0, address.lastIndexOf(':'))}:${http_port}` : undefined;
}

/** The state changes between two status replies. */
export function changesOf(before: Status, after: Status): string[] {
  const earlier = new Map(before.members.map(({ name, answers }) => [name, answers]));
  const changes = after.members.flatMap(({ name, answers }) => {
    if (!earlier.has(name)) return `${name} has joined.`;
    return earlier.get(name) === answers ? [] : `${name} is ${answers ? 'reachable' : 'unreachable'}.`;
  });
  for (const name of earlier.keys()) {
    if (!after.members.some((member) => member.name === name)) changes.push(`${name} has left.`);
  }
  const leader = leaderOf(after);
  if (leader !== leaderOf(before) || (leader && after.term !== before.term)) {
    changes.push(leader ? `${leader} is the leader of term ${after.term}.` : 'There is no leader.');
  }
  return changes;
}

/** Such as "0–31, 40". */
export function ranges(numbers: number[]): string {
  const all = new Set(numbers);
  const ends = numbers.filter((each) => !all.has(each + 1));
  const starts = numbers.filter((each) => !all.has(each - 1));
  return starts.map((start, at) => (start === ends[at] ? start : `${start}–${ends[at]}`)).join(', ');
}
