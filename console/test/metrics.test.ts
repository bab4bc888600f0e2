import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Scrape } from '../src/lib/scrape';
import { alertsOf } from '../src/pages/overview/alerts';

const scrape = (lines: string, millis = 0, before?: Scrape) =>
  new Scrape(`build_info 1\n${lines}`.replace(/^\s*/gm, 'own_'), millis, before);

test('labels can have any text', () => {
  const metrics = scrape(String.raw`queue_depth{queue="a\"} 9,b=\\\n"} 1.5E3`);

  expect(metrics.samples('queue_depth')).toEqual([{ labels: { queue: 'a"} 9,b=\\\n' }, value: 1500 }]);
});

test('a rate is about the time between two answers', () => {
  const first = scrape('done_total 1000');

  expect(first.rate('done_total')).toBeNaN();
  expect(scrape('done_total 1020', 2000, first).rate('done_total')).toBe(10);
});

test('there is no rate across a restart', () => {
  const before = scrape('process_start_time_seconds 1\ndone_total 5');

  expect(scrape('process_start_time_seconds 2\ndone_total 9', 2000, before).rate('done_total')).toBeNaN();
});

test('a counter that starts again has no rate, and a series that ends hides no other', () => {
  const before = scrape(`done_total 500\nsent_total{to="a"} 900\nsent_total{to="b"} 1`);
  const after = scrape(`done_total 9\nsent_total{to="b"} 21`, 2000, before);

  expect(after.rate('done_total')).toBeNaN();
  expect(after.rate('sent_total')).toBe(10);
});

const RUNBOOK = readFileSync(new URL('../../docs/operations/alerts.md', import.meta.url), 'utf8');

test.each([
  ['SynapMemoryHigh', 'kv_memory_bytes{type="max"} 100\nkv_memory_bytes{type="used"}', 80, 81],
  ['SynapMemoryFull', 'kv_memory_bytes{type="max"} 100\nkv_memory_bytes{type="used"}', 90, 91],
  ['SynapDiskFilling', 'host_disk_bytes{type="total"} 100\nhost_disk_bytes{type="free"}', 21, 19],
  ['SynapHostMemoryLow', 'host_memory_bytes{type="total"} 100\nhost_memory_bytes{type="available"}', 10, 9],
  ['SynapFilesRunOut', 'process_max_fds 100\nprocess_open_fds', 90, 91],
  ['SynapDiskFull', 'log_disk_full', 0, 1],
  ['SynapDiskStalled', 'log_disk_wait_seconds', 30, 31],
  ['SynapSnapshotsFail', 'snapshots_failing', 0, 1],
  ['SynapCertificateExpires', 'tls_certificate_expiration_timestamp_seconds', 15 * 86_400, 13 * 86_400],
  ['SynapNoLeader', 'cluster_leader_known', 1, 0],
  ['SynapMemberDown', 'cluster_member_answers{member="b"}', 1, 0],
  ['SynapMemberDiffers', 'cluster_differences_total{member="b"}', 0, 1],
  ['SynapReplicaBehind', 'replication_lag_seconds{replica_id="b"}', 30, 31],
  ['SynapPrimaryLost', 'replication_primary_connected', 1, 0],
  ['SynapDeadLetters', 'queue_dlq_messages{queue="a"}', 0, 1],
  ['SynapConsumersBehind', 'queue_oldest_message_age_seconds{queue="a"}', 300, 301],
  ['SynapGroupBehind', 'consumer_group_lag{group="a"}', 1000, 1001],
  ['SynapLimitReached', 'limits_reached_total{limit="a"}', 0, 1],
])('%s starts at its limit, and is in the runbook', (name, metric, healthy, wrong) => {
  const names = (value: number) =>
    alertsOf(scrape(`${metric} ${value}`, 2000, scrape(`${metric} ${healthy}`)), 0).map((alert) => alert.name);

  expect(names(healthy)).not.toContain(name);
  expect(names(wrong)).toEqual([name]);
  expect(RUNBOOK).toContain(`## ${name}\n`);
});

test("the alert of a user's job type has its name, and only that of a built-in type is internal", () => {
  const queues = ['{logs}:jobs:mail', '{logs}:jobs:HEALTH_CHECK'];
  const metrics = scrape(queues.map((queue) => `queue_dlq_messages{queue="${queue}"} 1`).join('\n'));

  expect(alertsOf(metrics, 0)).toMatchObject([
    { text: 'The job type mail has 1 dead letter.', internal: false },
    { internal: true },
  ]);
});

test('the undo archive counts as free disk space', () => {
  const disk = 'host_disk_bytes{type="total"} 100\nhost_disk_bytes{type="free"} 10';

  expect(alertsOf(scrape(`${disk}\nundo_bytes 5`), 0)).toMatchObject([{ name: 'SynapDiskFilling' }]);
  expect(alertsOf(scrape(`${disk}\nundo_bytes 15`), 0)).toEqual([]);
});
