<!-- @component A modal dialog, open while it is in the page. -->
<script lang="ts">
  import { getContext, type Snippet } from 'svelte';
  import { HOLD, type Hold } from './Table.svelte';

  interface Props {
    label: string;
    wide?: boolean;
    onclose: () => void;
    children: Snippet;
  }
  let { label, wide = false, onclose, children }: Props = $props();
  const opener = document.activeElement;
  const hold = getContext<Hold | undefined>(HOLD);
  let closed = false;

  $effect(() => hold?.());

  function open(dialog: HTMLDialogElement) {
    dialog.showModal();
    return () => {
      if (opener instanceof HTMLElement) opener.focus();
    };
  }

  /** Escape fires `cancel` at once, but `close` only in a later task, which can follow the user's next key. */
  function close({ target, currentTarget }: Event) {
    // The `cancel` of a file input bubbles.
    if (closed || target !== currentTarget) return;
    closed = true;
    onclose();
  }
</script>

<dialog class={['card stack', { wide }]} aria-label={label} oncancel={close} onclose={close} {@attach open}>
  {@render children()}
</dialog>

<style>
  dialog {
    width: min(34rem, 100vw - 1.5rem);
    max-width: none;
    max-height: 84dvh;
    margin: 8dvh auto auto;
    padding: 1.25rem;
    color: var(--text);
    font: var(--font);
    text-align: left;
    white-space: normal;
  }
  .wide {
    width: min(60rem, 100vw - 1.5rem);
  }
  dialog::backdrop {
    background: #0008;
  }
</style>
