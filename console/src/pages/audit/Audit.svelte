<script lang="ts">
  import { Heading, OnlyAdministrators } from '$ui';
  import Events from './Events.svelte';
</script>

<Heading title="Audit log" />
<OnlyAdministrators><Events /></OnlyAdministrators>
