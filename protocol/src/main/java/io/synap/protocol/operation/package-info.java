/** The values of operations that clients see. */
@NullMarked
package io.synap.protocol.operation;

import org.jspecify.annotations.NullMarked;
