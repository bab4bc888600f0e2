/**
 * The operations on streams (rooms) and their shared consumer groups: {@code StreamService} and
 * {@code SharedGroupService}. The handlers are in the subpackages, because the audit log and the RESP fast path use
 * this package too.
 */
@NullMarked
package io.synap.server.data.stream;

import org.jspecify.annotations.NullMarked;
