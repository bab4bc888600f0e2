<script lang="ts">
  import { bytes, count, duration, percent } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { session } from '$lib/session.svelte';
  import { Action, Facts, Field, figure, Problem, Table, type Column, type Fact } from '$ui';
  import { connection, isUnreachable } from './connection.svelte';

  /** The cluster decides the role of a member. */
  let { member }: { member: boolean } = $props();

  interface Lag {
    operations: number;
    bytes: number;
    seconds: number;
  }
  interface Replica {
    name: string;
    address: string;
    stage: 'copying' | 'streaming' | 'away';
    lag: { applied: Lag; synced: Lag };
    silent_seconds: number;
  }
  interface Primary {
    address: string;
    stage: 'connecting' | 'copying' | 'streaming';
    problem: string;
    copied_bytes: number;
    copy_bytes: number;
    silent_seconds?: number;
  }
  interface Replication {
    role: 'primary' | 'replica' | 'loading';
    operations: number;
    port: number;
    primary?: Primary;
    replicas: Replica[];
  }

  const TONES = { streaming: 'good', copying: 'warn', away: 'bad' };
  const info = new Poll((signal) => connection.get<Replication>('replication', signal));
  let address = $state('');
  let replace = $state(false);

  const columns: Column<Replica>[] = [
    { title: 'Replica', text: ({ name }) => name, sort: ({ name }) => name },
    { title: 'State', cell: stage, width: 7.5 },
    figure('Operations behind', 10.5, ({ lag }) => lag.applied.operations),
    figure('Bytes behind', 8, ({ lag }) => lag.applied.bytes, bytes),
    figure('Lag', 6, ({ lag }) => 1000 * lag.applied.seconds, duration),
    figure('Not synced', 8, ({ lag }) => lag.synced.operations),
    figure('Last contact', 8, (replica) => 1000 * replica.silent_seconds, duration),
  ];

  function link({ address, stage, copied_bytes, copy_bytes, silent_seconds }: Primary): Fact[] {
    const heard = silent_seconds === undefined ? 'no contact yet' : `last seen ${duration(1000 * silent_seconds)} ago`;
    const note = stage === 'copying' ? `${percent(copied_bytes / copy_bytes)} of ${bytes(copy_bytes)}` : heard;
    return [
      { name: 'Primary', value: address },
      { name: 'Connection', value: stage, note },
    ];
  }

  async function change(route: string, body: object) {
    const { role, changed } = await connection.post<{ role: string; changed: boolean }>(`replication/${route}`, body);
    void info.refresh();
    return changed ? `This server restarts as a ${role}.` : 'Nothing has changed.';
  }
</script>

{#snippet stage(replica: Replica)}<span class="badge {TONES[replica.stage]}">{replica.stage}</span>{/snippet}

<Problem error={!isUnreachable(info.error) && info.error} />
{#if info.value}
  {const { role, operations, port, primary, replicas } = $derived(info.value)}
  {#if !member}
    {#if primary?.stage === 'connecting'}
      <p class="banner bad" role="alert">
        This replica receives nothing from {primary.address}{primary.problem ? `: ${primary.problem}` : '.'}
      </p>
    {/if}
    <Facts
      tiles
      facts={[
        {
          name: 'Role',
          value: role,
          note: { primary: 'reads and writes', replica: 'read-only', loading: 'awaiting full sync' }[role],
        },
        { name: 'Replication offset', value: count(operations), note: 'operations applied' },
        ...(primary ? link(primary) : []),
      ]}
    />
    {#if session.identity?.is_admin}
      <div class="row">
        {#if primary}
          <Action label="Promote" danger run={() => change('promote', {})}>
            <p>
              This server stops following {primary.address} and accepts writes. Writes that it has not received are missing.
            </p>
            <p class={primary.stage === 'connecting' ? '' : 'bad'}>
              {primary.stage === 'connecting'
                ? 'Make sure that the primary is stopped.'
                : 'The primary still runs. Stop it first.'}
              Otherwise both accept writes, and their data differs.
            </p>
          </Action>
        {/if}
        <Action
          label="Follow a primary"
          submit="Follow"
          run={() => change('follow', { address: address.trim(), replace })}
          blame={() => 'address'}
          onopen={() => (replace = false)}
        >
          <p>This server becomes a replica and refuses writes. Its connections close.</p>
          <Field
            name="address"
            label="Primary address"
            required
            placeholder="db1:15600"
            hint="With its replication.port."
            bind:value={address}
          />
          <Field
            name="replace_data"
            label="Replace the data of this server"
            type="checkbox"
            hint="It is kept in a folder damaged-… of the data folder."
            bind:value={replace}
          />
        </Action>
      </div>
    {/if}
  {/if}
  {#if replicas.length > 0}
    <h2>Replicas of this server</h2>
    <Table label="Replicas" rows={replicas} {columns} key={(replica) => replica} empty="" />
  {:else if !member && role === 'primary'}
    <section class="card stack">
      <h2>This server has no replicas</h2>
      {#if port > 0}
        <p>
          A replica has a copy of all data, answers reads, and can replace this server. To start one on the same
          machine:
        </p>
        <code>
          synap server --data replica --http-port 15501 --resp-port 6381 --set replication.port=15601 --set
          replication.follow=127.0.0.1:{port}
        </code>
        <p>On another machine, or with accounts, both need the same <code>replication.secret_file</code>.</p>
      {:else}
        <p>
          It accepts none. Check <code>replication.enabled</code>, and whether another program uses its
          <code>replication.port</code>.
        </p>
      {/if}
    </section>
  {/if}
{/if}
