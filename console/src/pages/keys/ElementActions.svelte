<!-- @component The buttons that edit and delete one element. -->
<script lang="ts">
  import { Action } from '$ui';
  import { TYPES } from './api';
  import { ElementDraft, isOverwritable, removeElement, update } from './edits.svelte';
  import ElementFields from './ElementFields.svelte';
  import type { CollectionType, Element } from './elements';
  import { apply, EDITED_BYTES_MAX, type KeyAddress } from './redis';

  interface Props {
    key: KeyAddress;
    type: CollectionType;
    element: Element;
    title: string;
    /** Reads the key again. */
    onchange: () => Promise<void>;
  }
  let { key, type, element, title, onchange }: Props = $props();

  const unit = $derived(TYPES[type].unit);
  let draft = $state.raw(new ElementDraft());
  let overwrite = $state(false);
  /** The element when the dialog opened. A reload can put another element of a list into this row. */
  let opened: Element | undefined;

  const subject = () => (type === 'list' ? (opened ?? element) : element);

  async function save() {
    try {
      await apply(key, update(type, subject(), draft, overwrite));
    } catch (error) {
      overwrite ||= isOverwritable(type, error);
      throw error;
    } finally {
      await onchange();
    }
    return `The ${unit} is saved.`;
  }

  async function remove() {
    await removeElement(key, type, subject()).finally(onchange);
    return `The ${unit} is deleted.`;
  }
</script>

{#if element.value.length <= EDITED_BYTES_MAX}
  <Action
    label="Edit"
    title="Edit {title}"
    submit={overwrite ? 'Save anyway' : 'Save'}
    run={save}
    onopen={() => ([opened, draft, overwrite] = [element, new ElementDraft(element), false])}
  >
    <ElementFields {type} mode="edit" bind:draft />
  </Action>
{/if}
<Action danger label="Delete" title="Delete {title}" run={remove} onopen={() => (opened = element)}>
  <p>This deletes the {unit} permanently. The key is deleted with its last {unit}.</p>
</Action>
