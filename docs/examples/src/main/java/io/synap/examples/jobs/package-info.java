/** Jobs that send mail in the background, with retries and dead letters. Start with {@code MailJobs}. */
@NullMarked
package io.synap.examples.jobs;

import org.jspecify.annotations.NullMarked;
