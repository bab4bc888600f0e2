<!-- @component The actions on the dead letters that are checked on the current page. -->
<script lang="ts">
  import { count, plural } from '$lib/format';
  import { Action } from '$ui';
  import type { SvelteSet } from 'svelte/reactivity';
  import { ask, discard, titleOf, type Outcome } from './api';

  interface Props {
    queue: string;
    /** The ids of the current page. */
    listed: string[];
    checked: SvelteSet<string>;
    onchange: () => Promise<void>;
  }
  let { queue, listed, checked, onchange }: Props = $props();

  const ids = $derived(listed.filter((id) => checked.has(id)));
  /** What the open dialog is about, also if the list changes meanwhile. */
  let confirming = $state.raw<string[]>([]);

  function checkAll(all: boolean) {
    checked.clear();
    if (all) listed.forEach((id) => checked.add(id));
  }

  async function report(verb: string, { done, results }: Outcome) {
    const errors = results.flatMap(({ error }) => error ?? []);
    checked.clear();
    await onchange();
    const skipped = errors.length > 0 ? ` Skipped ${count(errors.length)}: ${errors[0]}.` : '';
    return `${verb} ${plural(done, 'dead letter')}.${skipped}`;
  }
</script>

<div class="row">
  <label class="row">
    <input
      type="checkbox"
      indeterminate={ids.length > 0 && ids.length < listed.length}
      bind:checked={() => ids.length === listed.length, checkAll}
    />
    Select all on this page
  </label>
  {#if ids.length > 0}
    <strong>{count(ids.length)} selected</strong>
    <Action label="Redrive selected" run={async () => report('Redrove', await ask(queue, 'redrive', { ids }))} />
    <Action
      danger
      label="Delete selected"
      submit="Delete"
      onopen={() => (confirming = ids)}
      run={async () => report('Deleted', await discard(queue, confirming))}
    >
      <p>
        This deletes {plural(confirming.length, 'dead letter')} from {titleOf(queue)} permanently. One that has been redriven
        meanwhile stays in the queue.
      </p>
    </Action>
  {/if}
</div>

<style>
  div {
    min-height: 32px;
    margin-block: -0.5rem;
  }
  label {
    margin: 0 0.5rem 0 calc(0.75rem + 1px);
  }
</style>
