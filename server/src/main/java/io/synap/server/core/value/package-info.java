/**
 * Decodes arguments and encodes results, in JSON and in protobuf as defined by {@code synap/v1/synap.proto}. Both
 * formats are decoded to the same {@code JsonObjectReader}. This package does not depend on connections or commands.
 */
@NullMarked
package io.synap.server.core.value;

import org.jspecify.annotations.NullMarked;
