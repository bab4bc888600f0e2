/** Thread functions shared by all modules. */
@NullMarked
package io.synap.protocol.thread;

import org.jspecify.annotations.NullMarked;
