<script lang="ts">
  import { Poll } from '$lib/poll.svelte';
  import { Field, Form, Problem } from '$ui';
  import { path } from 'synap-client';
  import { second } from '$lib/format';
  import { LEVEL_CHOICES, list } from '../api';
  import { ends, range } from '../range';
  import Range from '../Range.svelte';
  import { nameOf, start } from './api';

  let { project }: { project: string } = $props();

  const KINDS = { range: 'Project records', file: 'A file', room: 'A room' };
  let form = $state({ kind: 'range', file: '', room: '', level: '', name: '' });
  const files = new Poll(async (signal) => {
    if (form.kind !== 'file') return [];
    return (await list<{ id: string; name: string; created_ms: number }>(path`/${project}/files`, {}, signal)).rows;
  }, Infinity);
  const options = $derived({
    '': files.value?.length === 0 ? 'No files are uploaded' : 'Choose one',
    ...Object.fromEntries(files.value?.map((each) => [each.id, `${each.name}, ${second(each.created_ms)}`]) ?? []),
  });

  function run() {
    const file = files.value?.find(({ id }) => id === form.file);
    if (form.kind === 'file' && !file) throw new Error('choose a file');
    return start(project, {
      ...ends(range()),
      file: file?.id,
      room: form.kind === 'room' ? form.room : undefined,
      level__gte: form.level || undefined,
      name: form.name || nameOf(file?.name ?? ''),
    });
  }
</script>

<section class="card stack" aria-label="Start an analysis">
  <div class="row">
    <Range />
    <Form inline submit="Start an analysis" {run}>
      <Field name="kind" label="Input" options={KINDS} bind:value={form.kind} />
      {#if form.kind === 'file'}
        <Field name="file" label="File" {options} bind:value={form.file} />
      {:else if form.kind === 'room'}
        <Field name="room" label="Room" required bind:value={form.room} />
      {/if}
      <Field name="level__gte" label="Level" options={LEVEL_CHOICES} bind:value={form.level} />
      <Field name="name" label="Name" placeholder="optional" bind:value={form.name} />
    </Form>
  </div>
  {#if form.kind === 'room'}
    <p class="warn">Everyone who may read this project can read the result, with examples of the room's events.</p>
  {/if}
  <Problem error={files.error} />
</section>

<style>
  .row {
    align-items: end;
  }
</style>
