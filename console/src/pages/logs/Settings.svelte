<!-- @component The button that creates a project, or changes the one that is given. -->
<script lang="ts">
  import { Action, Field } from '$ui';
  import { path } from 'synap-client';
  import { call, type Project } from './api';

  let { project, onsaved }: { project?: Project; onsaved: (project: Project) => void } = $props();

  const DAY_MS = 86_400_000;
  const MIB = 1 << 20;
  let form = $state(filled());
  let opened = filled();

  function filled() {
    return {
      name: project?.name ?? '',
      id: '',
      description: project?.description ?? '',
      zone: project?.time_zone ?? 'UTC',
      days: project && Math.ceil(project.retention_ms / DAY_MS),
      size: project && Math.ceil(project.retention_bytes / MIB),
      memory: project && Math.ceil((project.memory_bytes ?? 0) / MIB),
    };
  }

  /** The fields round a retention, so only one that was changed is sent. */
  function changed(field: 'days' | 'size' | 'memory', unit: number): number | undefined {
    const value = form[field];
    return value === undefined || value === opened[field] ? undefined : value * unit;
  }

  async function save() {
    const body = {
      id: form.id || undefined,
      name: form.name,
      description: form.description,
      time_zone: form.zone,
      retention_ms: changed('days', DAY_MS),
      retention_bytes: changed('size', MIB),
      memory_bytes: changed('memory', MIB),
    };
    const saved = await call<Project>(project ? 'PUT' : 'POST', project ? path`/${project.id}` : '', { body });
    onsaved(saved);
    return `The project ${saved.id} is saved.`;
  }
</script>

<Action
  label={project ? 'Settings' : 'Create a project'}
  submit={project ? 'Save' : 'Create'}
  primary={!project}
  onopen={() => project && (form = { ...(opened = filled()) })}
  run={save}
>
  <Field name="name" label="Name" required bind:value={form.name} />
  {#if !project}<Field name="id" label="Id" hint="Empty: derived from the name." bind:value={form.id} />{/if}
  <Field name="description" label="Description" bind:value={form.description} />
  <Field
    name="time_zone"
    label="Time zone"
    hint="For timestamps without a zone, such as Europe/Berlin or +02:00."
    required
    bind:value={form.zone}
  />
  <Field
    name="retention_ms"
    label="Retention (days)"
    type="number"
    min={0}
    placeholder={project ? 'unchanged' : "the server's default"}
    hint="0 is no limit. Older records are removed."
    bind:value={form.days}
  />
  <Field
    name="retention_bytes"
    label="Retention (compressed MiB)"
    type="number"
    min={0}
    placeholder={project ? 'unchanged' : "the server's default"}
    hint="0 is no limit."
    bind:value={form.size}
  />
  <Field
    name="memory_bytes"
    label="In memory (MiB)"
    type="number"
    min={0}
    placeholder={project ? 'unchanged' : "the server's default"}
    hint="Older records move to disk, which needs persistence. 0 keeps all in memory."
    bind:value={form.memory}
  />
</Action>
