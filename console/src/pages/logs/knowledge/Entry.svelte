<!-- @component An entry, or the former version that the parameter `version` names. -->
<script lang="ts">
  import { second } from '$lib/format';
  import { Poll } from '$lib/poll.svelte';
  import { route } from '$lib/route.svelte';
  import { Action, Facts, Problem, Table, type Column } from '$ui';
  import { call, list, patternLink } from '../api';
  import { differing, entryPath, FIELDS, textsOf, type Entry } from './api';
  import EntryForm from './EntryForm.svelte';
  import Passage from './Passage.svelte';
  import Votes from './Votes.svelte';

  let { project, id }: { project: string; id: string } = $props();

  // A deleted entry can be read only as its versions, and one of another project has none.
  const versions = new Poll(async (signal) => {
    const shared = id.startsWith('public-') ? await call<Entry>('GET', entryPath(project, id), { signal }) : undefined;
    if (shared && !shared.version) return [shared];
    return (await list<Entry>(`${entryPath(project, shared?.id ?? id)}/versions`, {}, signal)).rows;
  }, 15_000);
  const latest = $derived(versions.value?.[0]);
  const shown = $derived(versions.value?.find(({ version }) => `${version}` === route.get('version')) ?? latest);
  const back = $derived(route.with({ entry: undefined, version: undefined }));
  let editing = $state(false);

  const columns: Column<Entry>[] = [
    {
      title: 'Version',
      text: (row) => `Version ${row.version}`,
      href: (row) => route.with({ version: row === latest ? undefined : `${row.version}` }),
      width: 7,
    },
    { title: 'Saved', text: (row) => second(row.updated_ms), width: 11.5 },
    { title: 'By', text: (row) => row.updated_by || '–', width: 9 },
    { title: 'Changes', text: changes },
  ];

  function changes(entry: Entry): string {
    const former = versions.value?.find(({ version = 0 }) => version + 1 === entry.version);
    const names = former ? differing(textsOf(former), textsOf(entry)) : [];
    return names.map((name) => FIELDS[name]).join(', ');
  }

  async function restore({ id, version }: Entry) {
    const body = { version, expected_version: latest?.version };
    await call('POST', `${entryPath(project, id)}/restore`, { body }).finally(versions.refresh);
    route.replace({ version: undefined });
    return 'The entry is restored.';
  }

  async function remove({ id, version }: Entry, hard: boolean) {
    await call('DELETE', entryPath(project, id), { query: { hard, expected_version: version } }).catch(
      async (error) => {
        await versions.refresh();
        throw error;
      },
    );
    route.go(back);
    return hard ? 'The entry is removed.' : 'The entry is deleted.';
  }
</script>

<div><a href={back}>← Entries</a></div>
<Problem error={versions.error} />
{#if latest && shown}
  <div class="row">
    <h2><bdi>{shown.title}</bdi></h2>
    {#if shown !== latest}
      <Action label="Restore this version" submit="Restore" run={() => restore(shown)}>
        <p>Its content becomes a new version. The visibility stays {latest.visibility}.</p>
      </Action>
    {:else if latest.deleted_ms}
      <Action label="Restore" run={() => restore(latest)} />
      <Action label="Remove the entry" submit="Remove" danger run={() => remove(latest, true)}>
        <p>Its versions and votes are removed with it. You cannot undo this.</p>
      </Action>
    {:else if latest.version}
      <button aria-expanded={editing} onclick={() => (editing = true)}>Edit</button>
      <Action label="Delete the entry" submit="Delete" danger run={() => remove(latest, false)}>
        <p>It is no longer suggested. You can restore it from the list of deleted entries.</p>
      </Action>
    {/if}
  </div>
  {#if latest.deleted_ms}<p class="banner warn">This entry was deleted at {second(latest.deleted_ms)}.</p>{/if}
  {#if shown !== latest}
    <p class="banner warn">This is version {shown.version}. The latest is version {latest.version}.</p>
  {/if}
  {#if editing}
    <EntryForm {project} from={latest} onsaved={versions.refresh} onclose={() => (editing = false)} />
  {:else}
    <article class="columns">
      <div class="card stack">
        <Passage title="Cause" text={shown.cause} />
        <Passage title="Solution" text={shown.solution} />
        {#each shown.links as href (href)}<a {href} target="_blank" rel="noreferrer">{href}</a>{/each}
        {#if !latest.deleted_ms}<Votes {project} id={latest.id} />{/if}
      </div>
      <div class="card stack">
        <Facts
          facts={[
            { name: 'Id', value: shown.id },
            { name: 'Visibility', value: shown.visibility, note: shown.version ? '' : 'from another project' },
            { name: 'Changed', value: second(shown.updated_ms) },
            { name: 'Tags', value: shown.tags.join(', ') || '–' },
            ...(shown.pattern_ids ?? []).map((value) => ({
              name: 'Pattern',
              value,
              href: patternLink(project, value),
            })),
          ]}
        />
        <Passage title="Template" text={shown.template} mono />
        <Passage title="Example" text={shown.example} mono />
      </div>
    </article>
  {/if}
  {#if latest.version}
    <Table
      label="Versions"
      rows={versions.value}
      {columns}
      key={(row) => row.version}
      selected={(row) => row === shown}
      empty=""
    />
  {/if}
{/if}

<style>
  h2 {
    flex: 1 1 20rem;
  }
</style>
