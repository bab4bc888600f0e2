/**
 * Runs ordinary multithreaded code deterministically, in virtual time and on one carrier thread. The JDK's own classes
 * call this package, so it is loaded from the boot class path and depends only on the JDK.
 */
@NullMarked
package io.synap.server.simulation.runtime;

import org.jspecify.annotations.NullMarked;
