/** The CLI commands for jobs and their schedules. */
@NullMarked
package io.synap.cli.job;

import org.jspecify.annotations.NullMarked;
