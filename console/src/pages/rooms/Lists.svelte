<script lang="ts">
  import { route } from '$lib/route.svelte';
  import { Filter, Heading, ShowInternal, Tabs } from '$ui';
  import { allGroups } from './groups';
  import GroupList from './GroupList.svelte';
  import RoomList from './RoomList.svelte';
  import Settings from './Settings.svelte';
  import TopicList from './TopicList.svelte';

  const tab = $derived(route.get('tab') ?? 'rooms');
  const prefix = $derived(route.get('prefix') ?? '');
  const label = $derived(tab === 'groups' ? 'Room or topic prefix' : 'Name starts with');
</script>

<Heading title="Rooms">
  <Settings kind="topic" />
  <Settings kind="room" />
</Heading>
<Tabs tabs={{ rooms: 'Rooms', topics: 'Topics', groups: 'Consumer groups' }} current={tab} />
<div class="row">
  <Filter name="prefix" {label} />
  {#if tab !== 'topics'}<ShowInternal />{/if}
</div>
{#if tab === 'topics'}<TopicList {prefix} />
{:else if tab === 'groups'}<GroupList load={(signal) => allGroups(prefix, signal)} />
{:else}<RoomList {prefix} />{/if}
