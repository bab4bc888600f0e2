/** Injects faults into each writing command, and checks what the client is told about its outcome. */
@NullMarked
package io.synap.server.process.outcome;

import org.jspecify.annotations.NullMarked;
