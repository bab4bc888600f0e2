<!-- @component Writes an entry. It sends only the changed fields, so that they can be saved over another user's version. -->
<script lang="ts">
  import { second } from '$lib/format';
  import { Detail, Field, Form } from '$ui';
  import { untrack } from 'svelte';
  import { path, SynapError } from 'synap-client';
  import { call } from '../api';
  import { bodyOf, differing, entryPath, FIELDS, textsOf, type Entry, type Name } from './api';
  import Passage from './Passage.svelte';

  interface Props {
    project: string;
    /** With an id, the entry to change; otherwise the first values of a further one. */
    from?: Partial<Entry>;
    onsaved: (entry: Entry) => void;
    onclose: () => void;
  }
  let { project, from = {}, onsaved, onclose }: Props = $props();

  const VISIBILITIES = { private: 'Private: only this project', public: 'Public: all projects of the server' };
  const PUBLISHED = 'Other projects see all fields but the pattern ids. Remove secrets from the example.';
  const opened = untrack(() => from);
  const before = textsOf(opened.id ? opened : {});
  let texts = $state(textsOf(opened));
  let id = $state('');
  /** The version that was saved after the form was opened. */
  let present = $state.raw<Entry>();

  async function save() {
    const fields = bodyOf(texts, differing(before, texts));
    const saved = opened.id
      ? await change(entryPath(project, opened.id), fields)
      : await call<Entry>('POST', path`/${project}/knowledge`, { body: { id: id || undefined, ...fields } });
    onsaved(saved);
    onclose();
    return 'The entry is saved.';
  }

  async function change(route: string, fields: object): Promise<Entry> {
    try {
      return await call('PUT', route, { body: { ...fields, expected_version: (present ?? opened).version } });
    } catch (error) {
      if (!(error instanceof SynapError) || error.code !== 'VERSION_MISMATCH') throw error;
      present = await call<Entry>('GET', route);
      throw new Error('Nothing is saved, because the entry was changed after you had opened it.');
    }
  }
</script>

{#snippet field(name: Name, hint?: string, rows?: number)}
  <Field {name} label={FIELDS[name]} {hint} {rows} type={rows ? 'lines' : 'text'} bind:value={texts[name]} />
{/snippet}

<Detail title={opened.id ? 'Edit the entry' : 'Write an entry'} {onclose}>
  <Form submit={present ? 'Save anyway' : 'Save'} run={save}>
    <Field name="title" label="Title" required bind:value={texts.title} />
    <div class="columns">
      {@render field('cause', 'Why it happens, as plain text.', 4)}
      {@render field('solution', 'What to do.', 4)}
      {@render field('template', 'The message, with <*> for its variables.', 2)}
      {@render field('example', 'A real message.', 2)}
      {@render field('tags', 'Separated by spaces.')}
      {@render field('links', 'http or https, separated by spaces.')}
      {@render field('pattern_ids', 'These patterns always suggest the entry.')}
      <Field
        name="visibility"
        label="Visibility"
        options={VISIBILITIES}
        hint={texts.visibility === 'public' ? PUBLISHED : 'Only an administrator of the project can publish it.'}
        bind:value={texts.visibility}
      />
      {#if !opened.id}<Field name="id" label="Id" hint="Random if it is empty." bind:value={id} />{/if}
    </div>
    {#if present}
      {const theirs = $derived(textsOf(present))}
      <section class="card stack" aria-label="The current version">
        <p class="warn">
          {present.updated_by || 'Another user'} has saved version {present.version} at {second(present.updated_ms)}.
          <em>Save anyway</em> replaces only the fields that you have changed.
        </p>
        {#each differing(before, theirs) as name (name)}
          {const fate = $derived(texts[name] === before[name] ? 'stays' : 'would be replaced')}
          <Passage title="Their {FIELDS[name].toLowerCase()} {fate}" text={theirs[name] || '(empty)'} />
        {/each}
      </section>
    {/if}
  </Form>
</Detail>
