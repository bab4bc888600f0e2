/** Tests the commands on the runs of jobs. */
@NullMarked
package io.synap.server.data.job;

import org.jspecify.annotations.NullMarked;
