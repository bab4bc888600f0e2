/** Raw off-heap memory. Only this package reads and writes by address. */
@NullMarked
package io.synap.protocol.memory;

import org.jspecify.annotations.NullMarked;
