<script lang="ts">
  import { plural } from '$lib/format';
  import { globOf } from '$lib/names';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Field, Form, Heading, Tabs } from '$ui';
  import { databaseLink, DATABASES } from './address';
  import { countKeys, TYPE_TITLES } from './api';
  import CreateKey from './CreateKey.svelte';
  import Key from './Key.svelte';
  import KeyList from './KeyList.svelte';
  import { canonical, escaped, isGlob, titleOf } from './names';
  import Prompt from './Prompt.svelte';
  import Watch from './Watch.svelte';

  const VIEWS = { ':': 'Tree by :', '/': 'Tree by /', '.': 'Tree by .', '-': 'Tree by -', flat: 'Flat list' };
  const TABS = { browse: 'Browse', watch: 'Watch', prompt: 'Prompt' };

  const tab = $derived(route.get('tab') ?? 'browse');
  const database = $derived(Number(route.get('db') ?? 0));
  const name = $derived(route.get('name'));
  const glob = $derived(route.get('pattern'));
  const prefix = $derived(glob === undefined ? (route.get('prefix') ?? '') : undefined);
  const pattern = $derived(glob ?? `${globOf(prefix ?? '')}*`);
  const type = $derived(route.get('type'));
  const view = $derived(route.get('view') ?? ':');
  const query = $derived({ database, pattern, type });
  let typed = $derived(prefix === undefined || isGlob(prefix) ? pattern : escaped(prefix));
  let searches = $state(0);
  let creations = $state(0);
  let list = $state<KeyList>();
  /** Without the counts, the databases have only their numbers. */
  const counts = new Poll(countKeys, 10_000);

  function search() {
    const [pattern, prefix] = isGlob(typed) ? [typed] : [undefined, canonical(typed) || undefined];
    route.go(route.with({ pattern, prefix, ...(tab === 'watch' && { name: undefined }) }));
    searches++;
  }

  function titleOfDatabase(number: number): string {
    const keys = counts.value?.get(number);
    return `db ${number}${keys ? ` (${plural(keys, 'key')})` : ''}`;
  }
</script>

<Heading title="Keys">
  <select
    aria-label="Database"
    onfocus={counts.refresh}
    bind:value={() => database, (to) => route.go(databaseLink(to))}
  >
    {#each { length: DATABASES }, number (number)}<option value={number}>{titleOfDatabase(number)}</option>{/each}
  </select>
  <CreateKey {database} oncreate={() => (creations++, counts.refresh())} />
</Heading>
<Tabs tabs={TABS} current={tab in TABS ? tab : 'browse'} keep={route.parameters} />
{#if tab === 'prompt'}
  <Prompt {database} />
{:else}
  <div class={['stack page', { open: name !== undefined && tab !== 'watch' }]}>
    <div class="search">
      <Form inline submit="Find" run={search}>
        <Field name="text" label="Prefix or glob" type="search" placeholder="user: or user:*:cart" bind:value={typed} />
        {#if tab !== 'watch'}
          <Field
            name="type"
            label="Type"
            options={{ '': 'All types', ...TYPE_TITLES }}
            bind:value={() => type ?? '', (to) => route.replace({ type: to || undefined })}
          />
          <Field
            name="view"
            label="View"
            options={VIEWS}
            bind:value={() => view, (to) => route.replace({ view: to === ':' ? undefined : to })}
          />
        {/if}
      </Form>
    </div>
    {#if tab !== 'watch'}
      <div class="panes">
        <div class="stack list">
          {#key `${searches} ${JSON.stringify(query)} ${prefix}`}
            <KeyList {query} {prefix} delimiter={view === 'flat' ? '' : view} selected={name} bind:this={list} />
          {/key}
        </div>
        {#each name === undefined ? [] : [{ database, name }] as key (`${creations} ${key.database} ${key.name}`)}
          <Key {key} onread={(name, info) => list?.update(name, info)} />
        {/each}
      </div>
    {:else if database !== 0}
      <p>Only the keys of database 0 can be watched.</p>
    {:else}
      {#if name !== undefined}
        <p>
          Only the key <code>{titleOf(name)}</code>. <a href={route.with({ name: undefined })}>Watch all that match</a>
        </p>
      {/if}
      {#key `${searches} ${pattern} ${name}`}<Watch
          pattern={name === undefined ? pattern : globOf(name)}
          key={name}
        />{/key}
    {/if}
  </div>
{/if}

<style>
  .page {
    container-type: inline-size;
  }
  .panes {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    align-items: start;
    gap: 0.75rem;
  }
  .list {
    gap: 0.5rem;
  }
  .open .panes {
    grid-template-columns: max(27.5rem, 40%) minmax(0, 1fr);
  }
  /* The key replaces the list, which keeps its state. */
  @container (width < 60rem) {
    .open .panes {
      display: block;
    }
    .open .list,
    .open .search {
      display: none;
    }
  }
</style>
