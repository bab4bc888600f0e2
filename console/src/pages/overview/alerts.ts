import { count, duration, percent, plural } from '$lib/format';
import { isInternalName, jobTypeOf } from '$lib/names';
import type { Labels, Scrape } from '$lib/scrape';

/** A condition that holds at this moment. Its name is that of the alert for Prometheus, and of its part of the runbook. */
export interface Alert {
  name: string;
  critical: boolean;
  text: string;
  /** The view that shows more. */
  page?: [string, Labels?];
  /** Whether it is about one of the server's own rooms or queues. */
  internal?: boolean;
}

/** Whether a series is about one of the server's own rooms or queues. */
export const isInternalSeries = ({ queue, room }: Labels) => isInternalName(queue, 'queue') || isInternalName(room);

const queueTitle = (name?: string) => (jobTypeOf(name) ? `job type ${jobTypeOf(name)}` : `queue ${name}`);

export function alertsOf(metrics: Scrape, nowMillis: number): Alert[] {
  const alerts: Alert[] = [];
  const each = (metric: string, holds: (value: number) => boolean, alert: (value: number, labels: Labels) => Alert) =>
    alerts.push(
      ...metrics
        .samples(metric)
        .flatMap(({ value, labels }) =>
          holds(value) ? [{ ...alert(value, labels), internal: isInternalSeries(labels) }] : [],
        ),
    );
  const share = (metric: string, part: string, all: string) =>
    metrics.sum(metric, { type: part }) / metrics.sum(metric, { type: all });
  const above = (limit: number) => (value: number) => value > limit;
  const zero = (value: number) => value === 0;
  const cluster: Alert['page'] = ['cluster'];
  const queue = (name = '', tab = ''): Alert['page'] => [
    'queues',
    name === 'other' ? {} : { name, ...(tab && { tab }) },
  ];

  const memory = share('kv_memory_bytes', 'used', 'max');
  if (memory > 0.8 && memory < Infinity && metrics.sum('kv_evicted_keys_total') === 0) {
    const text = `The data uses ${percent(memory)} of its memory.`;
    alerts.push(memory > 0.9 ? critical('MemoryFull', text) : warning('MemoryHigh', text));
  }
  // The server deletes its undo archive before it refuses a write.
  const free = metrics.sum('host_disk_bytes', { type: 'free' }) + metrics.sum('undo_bytes');
  const disk = 1 - free / metrics.sum('host_disk_bytes', { type: 'total' });
  if (disk > 0.8) alerts.push(warning('DiskFilling', `The disk with the data is ${percent(disk)} full.`));
  const host = share('host_memory_bytes', 'available', 'total');
  if (host < 0.1) alerts.push(critical('HostMemoryLow', `The machine has ${percent(host)} of its memory left.`));
  const files = metrics.sum('process_open_fds') / metrics.sum('process_max_fds');
  if (files > 0.9) alerts.push(critical('FilesRunOut', `${percent(files)} of the file descriptor limit is in use.`));

  each('log_disk_full', above(0), () => critical('DiskFull', 'Writes are refused, because the disk is full.'));
  each('log_disk_wait_seconds', above(30), (wait) =>
    critical('DiskStalled', `The disk has not answered for ${duration(1000 * wait)}.`),
  );
  each('snapshots_failing', above(0), () => warning('SnapshotsFail', 'Snapshots are failing, so the WAL is growing.'));
  each(
    'tls_certificate_expiration_timestamp_seconds',
    (end) => end - nowMillis / 1000 < 14 * 86_400,
    (end) =>
      warning(
        'CertificateExpires',
        `A certificate is valid for ${duration(Math.max(0, 1000 * end - nowMillis))} more.`,
      ),
  );
  each('cluster_leader_known', zero, () => critical('NoLeader', 'The cluster has no leader.', cluster));
  each('cluster_member_answers', zero, (_, { member }) =>
    critical('MemberDown', `The member ${member} does not answer.`, cluster),
  );
  each('cluster_differences_total', above(0), (_, { member }) =>
    critical('MemberDiffers', `The data of the member ${member} has diverged from the leader's.`, cluster),
  );
  each('replication_lag_seconds', above(30), (lag, { replica_id }) =>
    warning('ReplicaBehind', `The replica ${replica_id} is ${duration(1000 * lag)} behind.`, cluster),
  );
  if (metrics.samples('cluster_leader_known').length === 0) {
    each('replication_primary_connected', zero, () =>
      critical('PrimaryLost', 'This replica receives nothing from its primary.', cluster),
    );
  }
  each('queue_dlq_messages', above(0), (dead, labels) =>
    warning(
      'DeadLetters',
      `The ${queueTitle(labels.queue)} has ${plural(dead, 'dead letter')}.`,
      queue(labels.queue, 'dead'),
    ),
  );
  each('queue_oldest_message_age_seconds', above(300), (age, labels) =>
    warning(
      'ConsumersBehind',
      `A message of the ${queueTitle(labels.queue)} has waited for ${duration(1000 * age)}.`,
      queue(labels.queue),
    ),
  );
  each('consumer_group_lag', above(1000), (lag, { group }) =>
    warning('GroupBehind', `The group ${group} has ${count(lag)} unread events.`, ['rooms', { tab: 'groups' }]),
  );
  for (const { labels } of metrics.samples('limits_reached_total')) {
    if (labels.limit !== 'rate_limit' && metrics.rate('limits_reached_total', labels) > 0) {
      alerts.push(warning('LimitReached', `Requests are refused because of the limit ${labels.limit}.`));
    }
  }
  return alerts.sort((a, b) => Number(b.critical) - Number(a.critical));
}

function warning(name: string, text: string, page?: Alert['page']): Alert {
  return { name: `Synap${name}`, critical: false, text, page };
}

function critical(name: string, text: string, page?: Alert['page']): Alert {
  return { ...warning(name, text, page), critical: true };
}
