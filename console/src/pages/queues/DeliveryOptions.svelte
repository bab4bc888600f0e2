<!-- @component The fields for the options that a message and a job share. -->
<script lang="ts" module>
  export interface Options {
    priority?: number;
    delay_ms?: number;
    ordering_key?: string;
    fairness_key?: string;
    /** The message key, or the key of a job. */
    key?: string;
    replace?: boolean;
    delay_ms_max?: number;
  }

  /** The arguments of the command, without the fields that are empty or hidden. */
  export function argumentsOf({ key, replace, delay_ms_max, ...rest }: Options, keyName: string) {
    const all = { ...rest, [keyName]: key, ...(key && replace && { replace, delay_ms_max }) };
    return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ''));
  }
</script>

<script lang="ts">
  import { Field } from '$ui';
  import type { Snippet } from 'svelte';
  import { MILLIS_MAX } from './Setting.svelte';

  interface Props {
    options: Options;
    /** The field for the key. */
    key: { name: string; label: string; hint: string };
    /** Further fields. */
    children: Snippet;
  }
  let { options = $bindable(), key, children }: Props = $props();
</script>

<details>
  <summary>Options</summary>
  <div class="stack">
    <Field
      name="priority"
      label="Priority"
      type="number"
      min={0}
      max={9}
      hint="9 is delivered first."
      bind:value={options.priority}
    />
    <Field name="delay_ms" label="Delay (ms)" type="number" min={0} max={MILLIS_MAX} bind:value={options.delay_ms} />
    <Field
      name="ordering_key"
      label="Ordering key"
      hint="Those with the same key are delivered one after another."
      bind:value={options.ordering_key}
    />
    <Field
      name="fairness_key"
      label="Fairness key"
      hint="A group, such as a tenant. Groups take turns."
      bind:value={options.fairness_key}
    />
    <Field {...key} bind:value={options.key} />
    {#if options.key}
      <Field
        name="replace"
        label="Replace the waiting one with this key"
        type="checkbox"
        bind:value={options.replace}
      />
      {#if options.replace}
        <Field
          name="delay_ms_max"
          label="Longest total delay (ms)"
          type="number"
          min={1}
          max={MILLIS_MAX}
          hint="It counts from the first of the replaced ones."
          bind:value={options.delay_ms_max}
        />
      {/if}
    {/if}
    {@render children()}
  </div>
</details>

<style>
  div {
    margin-top: 0.75rem;
  }
</style>
