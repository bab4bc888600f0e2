<script lang="ts">
  import { download } from '$lib/bytes';
  import { Draft } from '$lib/draft.svelte';
  import { bytes, duration, time } from '$lib/format';
  import { globOf } from '$lib/names';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Action, BytesField, Facts, Field, Heading, Payload, Problem, Tabs, type Fact } from '$ui';
  import { expire, read, remove, write, type Entry } from './api';
  import Watch from './Watch.svelte';

  /** @param list the address of the list that the user came from */
  let { key, list }: { key: string; list: string } = $props();

  /** A field with more makes the browser slow. */
  const EDITED_BYTES_MAX = 256 * 1024;
  const tab = $derived(route.get('tab') ?? 'value');
  // Each read counts as a use of the key, which delays its eviction. So the page does not repeat it.
  const poll = new Poll((signal) => (tab === 'watch' ? Promise.resolve(undefined) : read(key, signal)), Infinity);
  const entry = $derived(poll.value);
  let draft = $state.raw(new Draft());
  let version: string | undefined;
  /** What the key held when a write was refused; null if it was gone. */
  let conflict = $state.raw<Entry | null>();
  let ttl = $state<number>();

  function edit({ value, version: current }: Entry) {
    [draft, version, conflict] = [new Draft(value), current, undefined];
  }

  async function save() {
    if (!(await write(key, draft.bytes('value'), version))) {
      conflict = await read(key);
      version = conflict?.version;
      if (conflict) poll.value = conflict;
      throw new Error(
        `Nothing was saved: ${conflict ? 'another client has changed the key' : 'the key no longer exists'}.`,
      );
    }
    await poll.refresh();
    return 'The value is saved.';
  }

  async function setTtl() {
    await expire(key, ttl);
    await poll.refresh();
    return ttl === undefined ? 'The key does not expire.' : `The key expires in ${duration(1000 * ttl)}.`;
  }

  async function removeKey() {
    await remove(key);
    route.go(list);
    return 'The key is deleted.';
  }

  const saveFile = ({ value }: Entry) => download(new Blob([value.slice()], { type: 'application/octet-stream' }), key);

  const secondsLeft = (end: number) => Math.max(1, Math.round((end - Date.now()) / 1000));

  function facts({ version, expireAtMs: end }: Entry): Fact[] {
    return [
      { name: 'Read at', value: time(Date.now()) },
      { name: 'Version', value: version },
      {
        name: 'Expires',
        value: end ? time(end) : 'never',
        note: end ? `${duration(1000 * secondsLeft(end))} later` : undefined,
      },
    ];
  }
</script>

<Heading title={key || '(empty)'} back={{ title: 'Keys', href: list }}>
  {#if entry}
    {#if entry.value.length <= EDITED_BYTES_MAX || conflict}
      <Action
        primary
        label="Edit"
        title="Edit {key}"
        submit={conflict === undefined ? 'Save' : 'Save anyway'}
        run={save}
        onopen={() => edit(entry)}
      >
        <BytesField name="value" label="Value" bind:draft />
        {#if conflict}
          <h3>The present value, version {conflict.version}</h3>
          <Payload label="The present value" value={conflict.value} />
        {:else if conflict === null}
          <p>Saving creates the key again, without a TTL.</p>
        {:else if entry.expireAtMs}
          <p class="muted">The key keeps its TTL.</p>
        {/if}
      </Action>
    {/if}
    <Action
      label="TTL"
      title="TTL of {key}"
      submit="Save"
      run={setTtl}
      onopen={() => (ttl = entry.expireAtMs ? secondsLeft(entry.expireAtMs) : undefined)}
    >
      <Field
        name="ttl"
        label="Seconds from now"
        type="number"
        min={1}
        hint={ttl ? `The key is deleted in ${duration(1000 * ttl)}. Empty: never.` : 'Empty: the key does not expire.'}
        bind:value={ttl}
      />
    </Action>
    <Action danger label="Delete" title="Delete {key}" run={removeKey}>
      <p>This deletes the key and its value for good.</p>
    </Action>
  {/if}
</Heading>
<Tabs
  tabs={{ value: 'Value', watch: 'Watch' }}
  current={tab}
  keep={{ name: key, prefix: route.get('prefix'), pattern: route.get('pattern') }}
/>
{#if tab === 'watch'}
  <Watch pattern={globOf(key)} {key} />
{:else}
  <Problem error={poll.error} />
  <section class="card stack" aria-label="The key">
    {#if entry}
      <Facts facts={facts(entry)} />
      <Payload value={entry.value} />
      {#if entry.value.length > EDITED_BYTES_MAX}<p class="muted">
          Only values up to {bytes(EDITED_BYTES_MAX)} can be edited here.
        </p>{/if}
    {:else if entry === null}
      <p>The key does not exist. It can have expired or been deleted.</p>
    {/if}
    <div class="row">
      <button onclick={poll.refresh}>Read again</button>
      {#if entry}<button onclick={() => saveFile(entry)}>Download</button>{/if}
    </div>
  </section>
{/if}
