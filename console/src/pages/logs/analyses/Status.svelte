<script lang="ts">
  import type { Analysis } from './api';

  let { status, progress }: Pick<Analysis, 'status' | 'progress'> = $props();

  const TONES = { queued: 'warn', running: 'warn', completed: 'good', failed: 'bad', cancelled: 'muted' };
</script>

<span class="badge {TONES[status]}">{status}{status === 'running' ? ` ${progress} %` : ''}</span>
