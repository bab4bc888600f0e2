/**
 * Operations: every change of state, in its canonical encoded form ({@link
 * io.synap.protocol.oplog.EncodedOperation}) and in its decoded view ({@link
 * io.synap.protocol.oplog.Operation}).
 */
@NullMarked
package io.synap.protocol.oplog;

import org.jspecify.annotations.NullMarked;
