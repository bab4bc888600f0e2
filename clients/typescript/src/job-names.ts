/** The queue of a job type. A type that begins with a hash tag, such as `{shop}mail`, is in the shard of that tag. */
export function jobQueueOf(type: string): string {
  return `${type.startsWith('{') ? 'synap-jobs' : '{logs}:jobs'}:${type}`;
}

/** The id that names a job by its message. A message that was published directly to the queue has no other. */
export function directRunId(type: string, messageId: string): string {
  return `${type}:message:${messageId}`;
}
