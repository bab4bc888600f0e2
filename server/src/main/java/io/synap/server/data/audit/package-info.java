/** The audit log, which is a room that only the server writes to. */
@NullMarked
package io.synap.server.data.audit;

import org.jspecify.annotations.NullMarked;
