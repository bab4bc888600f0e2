<script lang="ts">
  import { Draft } from '$lib/draft.svelte';
  import { globOf, nameOf } from '$lib/names';
  import { link, route } from '$lib/route.svelte';
  import { Action, BytesField, Field, Form, Heading, Tabs } from '$ui';
  import { write } from './api';
  import Key from './Key.svelte';
  import KeyList from './KeyList.svelte';
  import Watch from './Watch.svelte';

  const name = $derived(route.get('name'));
  const prefix = $derived(route.get('prefix'));
  const glob = $derived(route.get('pattern'));
  const pattern = $derived(glob ?? `${globOf(prefix ?? '')}*`);
  const tab = $derived(route.get('tab') ?? 'browse');
  let typed = $derived(glob ?? prefix ?? '');
  let match = $derived(glob === undefined ? 'prefix' : 'pattern');
  let searches = $state(0);
  let fresh = $state(blank());

  function blank(): { key: string; draft: Draft; ttl?: number } {
    return { key: '', draft: new Draft() };
  }

  function search() {
    route.go(link('keys', { [match]: typed || undefined, tab: route.get('tab') }));
    searches++;
  }

  async function create() {
    const name = nameOf(fresh.key);
    if (!(await write(name, fresh.draft.bytes('value'), undefined, fresh.ttl)))
      throw new Error('this key exists already');
    fresh = blank();
    route.go(route.with({ name, tab: undefined }));
    return 'The key is created.';
  }
</script>

{#if name !== undefined}
  {#each [name] as key (key)}<Key {key} list={link('keys', { prefix, pattern: glob })} />{/each}
{:else}
  <Heading title="Keys">
    <Action primary label="Create a key" submit="Create" run={create}>
      <Field name="key" label="Name" required bind:value={fresh.key} />
      <BytesField name="value" label="Value" bind:draft={fresh.draft} />
      <Field
        name="ttl"
        label="TTL (seconds)"
        type="number"
        min={1}
        hint="Empty: it does not expire."
        bind:value={fresh.ttl}
      />
    </Action>
  </Heading>
  <Form inline submit="Find" run={search}>
    <Field name="match" label="By" options={{ prefix: 'prefix', pattern: 'glob pattern' }} bind:value={match} />
    <Field
      name="text"
      label={match === 'prefix' ? 'Prefix' : 'Pattern'}
      type="search"
      placeholder={match === 'prefix' ? 'user:' : 'user:*:cart'}
      bind:value={typed}
    />
  </Form>
  <Tabs tabs={{ browse: 'Browse', watch: 'Watch' }} current={tab} keep={{ prefix, pattern: glob }} />
  {#key `${searches} ${pattern}`}
    {#if tab === 'watch'}<Watch {pattern} />{:else}<KeyList
        {pattern}
        prefix={glob === undefined ? (prefix ?? '') : undefined}
      />{/if}
  {/key}
{/if}
