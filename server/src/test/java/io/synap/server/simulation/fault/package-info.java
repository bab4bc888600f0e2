/** Seeded fault injection, and the operators that change the membership and migrate shards meanwhile. */
@NullMarked
package io.synap.server.simulation.fault;

import org.jspecify.annotations.NullMarked;
