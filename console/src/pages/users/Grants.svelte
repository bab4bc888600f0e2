<script lang="ts">
  import { Field } from '$ui';

  let { value = $bindable(), label, required = false }: { value: string; label: string; required?: boolean } = $props();

  const HINT =
    'One per line: RESOURCE:PATTERN=ACTIONS. Resources: kv, queue, stream, pubsub, logs, replay, sessions, admin, *. ' +
    'Actions: watch, read, write, configure, admin, all; inspect for queues; -@dangerous for *.';
</script>

<Field
  name="permissions"
  {label}
  type="lines"
  {required}
  placeholder={'queue:orders=read,write\nkv:shop:*=read'}
  hint={HINT}
  bind:value
/>
