/** The job command descriptors. The server loads them at startup, so they reference no implementation class. */
@NullMarked
package io.synap.jobs.descriptor;

import org.jspecify.annotations.NullMarked;
