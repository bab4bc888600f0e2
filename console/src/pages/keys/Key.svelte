<!-- @component An open key: its type, size and TTL, the actions on it, and its content. -->
<script lang="ts">
  import { bytes, duration, second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { link, route } from '$lib/route.svelte';
  import { Action, Field, Problem } from '$ui';
  import { tick, untrack } from 'svelte';
  import { keyLink } from './address';
  import { expire, inspect, lengthOf, mayWrite, remove, rename, TTL_SECONDS_MAX } from './api';
  import type { KeyInfo, KeyType } from './api';
  import { ttlOf } from './clock';
  import { secondsUntil } from './edits.svelte';
  import Elements from './Elements.svelte';
  import { canonical, escaped, titleOf } from './names';
  import type { KeyAddress } from './redis';
  import StringValue from './StringValue.svelte';
  import TypeBadge from './TypeBadge.svelte';

  /** @param onread receives a key's metadata; null if it does not exist */
  let { key, onread }: { key: KeyAddress; onread: (name: string, info: KeyInfo | null) => void } = $props();

  const title = $derived(titleOf(key.name));
  const opener = document.activeElement;
  // Each read counts as a use of the key, which delays its eviction. So the page does not repeat it.
  const poll = new Poll((signal) => inspect(key, signal), Infinity);
  const permission = new Poll((signal) => mayWrite(key, signal), Infinity);
  const info = $derived(poll.value === 'stream' ? null : poll.value);
  /** If the permission is not known, the server refuses the write. */
  const writable = $derived(permission.value ?? permission.error !== undefined);
  let content = $state<{ refresh: () => Promise<void> }>();
  let ttl = $state<number>();
  let target = $state('');

  $effect(() => {
    const known = info;
    if (known !== undefined) untrack(() => onread(key.name, known));
  });

  async function refresh() {
    await Promise.all([poll.refresh(), content?.refresh()]);
  }

  async function close() {
    route.go(keyLink());
    await tick();
    const main = document.querySelector('main');
    (opener instanceof HTMLElement && opener.isConnected ? opener : main)?.focus();
  }

  async function setTtl(type: KeyType) {
    await expire(key, type, ttl);
    await poll.refresh();
    return ttl === undefined ? 'The key does not expire.' : `The key expires in ${duration(1000 * ttl)}.`;
  }

  async function renameKey(type: KeyType) {
    const name = canonical(target);
    if (name === key.name) return;
    await rename(key, type, name);
    onread(key.name, null);
    route.go(keyLink(name));
    return 'The key is renamed.';
  }

  async function removeKey(type: KeyType) {
    await remove(key, type);
    onread(key.name, null);
    await close();
    return 'The key is deleted.';
  }
</script>

<section class="card stack" aria-label="The key" tabindex="-1" {@attach (card) => card.focus({ preventScroll: true })}>
  <div class="title">
    {#if info}<TypeBadge type={info.type} />{/if}
    <h2><bdi class="lines">{title}</bdi></h2>
    <button onclick={close}>Close</button>
  </div>
  <Problem error={poll.error} />
  <div class="row">
    {#if info}
      {const { type, memoryBytes, expireAtMs } = $derived(info)}
      <dl class="row">
        <div>
          <dt>Length</dt>
          <dd>{lengthOf(info)}</dd>
        </div>
        <div>
          <dt>Memory</dt>
          <dd>{bytes(memoryBytes)}</dd>
        </div>
        <div>
          <dt>TTL</dt>
          <dd title={expireAtMs ? `Until ${second(expireAtMs)}` : undefined}>
            {expireAtMs ? ttlOf(expireAtMs) : 'none'}
          </dd>
        </div>
      </dl>
      {#if writable}
        <Action
          label="TTL"
          title="TTL of {title}"
          submit="Save"
          run={() => setTtl(type)}
          onopen={() => (ttl = secondsUntil(expireAtMs))}
        >
          <Field
            name="ttl"
            label="Seconds from now"
            type="number"
            min={1}
            max={TTL_SECONDS_MAX}
            hint={ttl
              ? `The key is deleted in ${duration(1000 * ttl)}. Empty: never.`
              : 'Empty: the key does not expire.'}
            bind:value={ttl}
          />
        </Action>
        <Action
          label="Rename"
          title="Rename {title}"
          run={() => renameKey(type)}
          onopen={() => (target = escaped(key.name))}
        >
          <Field
            name="name"
            label="Name"
            required
            hint="\xff is one byte. The key keeps its TTL."
            bind:value={target}
          />
        </Action>
        <Action danger label="Delete" title="Delete {title}" run={() => removeKey(type)}>
          <p>This deletes the key and its {type === 'string' ? 'value' : lengthOf(info)} permanently.</p>
        </Action>
      {:else if permission.value === false}
        <span class="badge muted">read-only</span>
      {/if}
    {:else if poll.value === 'stream'}
      <p>
        This is a stream.
        {#if key.database === 0}<a href={link('rooms', { name: key.name })}>Open the room</a>{:else}Read it with XRANGE.{/if}
      </p>
    {:else if info === null}
      <p>The key does not exist. It may have expired or been deleted.</p>
    {:else if !poll.error}
      <p class="muted">Loading…</p>
    {/if}
    <button onclick={refresh}>Refresh</button>
  </div>
  {#if info?.type === 'string'}
    <StringValue {key} {writable} onchange={refresh} bind:this={content} />
  {:else if info}
    {#key info.type}<Elements {key} type={info.type} {writable} onchange={refresh} bind:this={content} />{/key}
  {/if}
</section>

<style>
  section {
    gap: 0.75rem;
    outline: 0;
  }
  .title {
    display: flex;
    align-items: baseline;
    gap: 0.5rem;
  }
  .title button {
    flex: none;
  }
  h2,
  dl,
  p {
    margin-right: auto;
  }
  dl {
    column-gap: 1.25rem;
  }
  dt {
    color: var(--muted);
    font-size: 0.8rem;
  }
</style>
