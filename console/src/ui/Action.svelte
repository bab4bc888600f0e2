<!-- @component A button that changes something. With children (a question or fields) it first shows them in a dialog. -->
<script lang="ts">
  import { notice } from '$lib/notice.svelte';
  import { session } from '$lib/session.svelte';
  import type { ComponentProps } from 'svelte';
  import { on } from 'svelte/events';
  import Dialog from './Dialog.svelte';
  import Form from './Form.svelte';
  import Problem from './Problem.svelte';

  interface Props extends Pick<ComponentProps<typeof Form>, 'run' | 'blame' | 'danger' | 'children'> {
    label: string;
    /** Of the dialog; also tells a screen reader which row a button belongs to. It should begin with the label. */
    title?: string;
    /** The text of the dialog's button, if it is not the label. */
    submit?: string;
    primary?: boolean;
    onopen?: () => void;
  }
  let { label, title, submit, run, blame, danger, primary, onopen, children }: Props = $props();

  let open = $state(false);
  let busy = $state(false);
  let error = $state.raw<unknown>();

  // After the browser's Back button the dialog could be about another object.
  $effect(() => (open ? on(window, 'hashchange', close) : undefined));

  async function clicked() {
    if (children) {
      onopen?.();
      open = true;
    } else if (!busy) {
      busy = true;
      try {
        const done = await run();
        if (done) notice.show(done);
      } catch (failure) {
        error = failure;
        session.notice(failure);
      } finally {
        busy = false;
      }
    }
  }

  async function runAndClose() {
    const done = await run();
    open = false;
    return done;
  }

  function close() {
    open = false;
    error = undefined;
  }
</script>

<button type="button" class={{ primary, bad: danger }} aria-label={title} aria-disabled={busy} onclick={clicked}>
  {label}
</button>
{#if open || error}
  <Dialog label={title ?? label} onclose={close}>
    <h2>{title ?? label}</h2>
    {#if error}
      <Problem {error} />
      <div><button type="button" onclick={close}>Close</button></div>
    {:else}
      <Form submit={submit ?? label} run={runAndClose} {blame} {danger} oncancel={close} {children} />
    {/if}
  </Dialog>
{/if}
