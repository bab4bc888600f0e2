/** DUMP and RESTORE, which convert keys and rooms to the payloads of Redis and back, and SLOAD for whole rooms. */
@NullMarked
package io.synap.server.data.dump;

import org.jspecify.annotations.NullMarked;
