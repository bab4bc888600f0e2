<script lang="ts">
  import { duration, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { synap } from '$lib/session.svelte';
  import { Action, Detail, Facts, Problem, Table, type Column } from '$ui';
  import Change from '../config/Change.svelte';
  import { settings } from '../config/settings';

  interface Entry {
    id: number;
    timestamp: number;
    duration_micros: number;
    arguments: string[];
    addr: string;
    name: string;
  }

  const log = new Poll((signal) => synap().http<{ entries: Entry[] }>('GET', '/api/v1/slowlog', { signal }));
  const all = new Poll(settings, 10_000);
  const threshold = $derived(all.value?.find(({ name }) => name === 'resp.slowlog_slower_than_micros'));
  const length = $derived(all.value?.find(({ name }) => name === 'resp.slowlog_entries_max'));
  const chosen = $derived(log.value?.entries.find(({ id }) => String(id) === route.get('entry')));

  const took = (entry: Entry) => duration(entry.duration_micros / 1000);
  const client = ({ name, addr }: Entry) => `${name} ${addr}`.trim();
  const command = (entry: Entry) =>
    entry.arguments.map((word) => (/^[^\s"]+$/.test(word) ? word : JSON.stringify(word))).join(' ');
  const columns: Column<Entry>[] = [
    {
      title: 'Time',
      text: ({ timestamp }) => second(timestamp),
      href: ({ id }) => route.with({ entry: String(id) }),
      sort: ({ id }) => id,
      width: 11.5,
    },
    { title: 'Duration', text: took, sort: (entry) => entry.duration_micros, width: 7, numeric: true },
    { title: 'Command', text: command, sort: command, mono: true },
    { title: 'Client', text: client, sort: client, width: 15 },
  ];

  async function reset() {
    await synap().http('DELETE', '/api/v1/slowlog');
    await log.refresh();
    return 'The slow log is empty.';
  }
</script>

{#if threshold && length}
  {const micros = $derived(Number(threshold.value))}
  <div class="row">
    <Change setting={threshold} label="Threshold" ondone={all.refresh} />
    <Change setting={length} label="Length" ondone={all.refresh} />
    <Action label="Reset" danger run={reset}><p>Remove all entries of the slow log?</p></Action>
    {#if micros < 0 || length.value === '0'}
      <span class="warn">The slow log is off.</span>
    {:else}
      <span class="muted">
        The last {length.value} commands that took {duration(micros / 1000)} or more.
      </span>
    {/if}
  </div>
{/if}
<Problem error={log.error ?? all.error} />
<Table
  label="Slow commands"
  rows={log.value?.entries}
  {columns}
  key={({ id }) => id}
  selected={(row) => row === chosen}
  empty="No slow commands. The overview shows the latency of all protocols."
/>
{#if chosen}
  {#key chosen.id}
    <Detail title="Entry {chosen.id}" onclose={() => route.replace({ entry: undefined })}>
      <Facts
        facts={[
          { name: 'Time', value: second(chosen.timestamp) },
          { name: 'Duration', value: took(chosen) },
          { name: 'Client', value: client(chosen), href: link('slowlog', { tab: 'clients', filter: chosen.addr }) },
          { name: 'Command', value: command(chosen) },
        ]}
      />
    </Detail>
  {/key}
{/if}
