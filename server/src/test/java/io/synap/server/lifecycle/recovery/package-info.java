/** Tests of the state that a server recovers at a restart. */
@NullMarked
package io.synap.server.lifecycle.recovery;

import org.jspecify.annotations.NullMarked;
