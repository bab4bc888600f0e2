/**
 * The commands on the runs of jobs. A job is a keyed message in the queue of its type, and a finished job is that
 * message's outcome or dead letter. Types, schedules and webhooks are in the extension {@code jobs}.
 */
@NullMarked
package io.synap.server.data.job;

import org.jspecify.annotations.NullMarked;
