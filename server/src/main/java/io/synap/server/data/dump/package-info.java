/** DUMP and RESTORE: converts keys of all types, and rooms, to the payloads of Redis and back. */
@NullMarked
package io.synap.server.data.dump;

import org.jspecify.annotations.NullMarked;
