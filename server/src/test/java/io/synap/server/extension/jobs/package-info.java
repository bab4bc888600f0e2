/** Tests of jobs through a whole server. */
@NullMarked
package io.synap.server.extension.jobs;

import org.jspecify.annotations.NullMarked;
