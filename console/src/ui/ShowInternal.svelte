<!-- @component Shows or hides the server's own rooms, queues and channels, on all pages. -->
<script lang="ts">
  import { internalObjects } from '$lib/internal.svelte';
</script>

<label
  class="row muted"
  title="The server's own rooms, queues and channels: log analysis, built-in jobs, notifications and the audit log"
>
  <input type="checkbox" bind:checked={internalObjects.shown} /> Show internal
</label>

<style>
  label {
    margin-left: 0.75rem;
  }
</style>
