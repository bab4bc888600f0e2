/**
 * Redis' RDB format: its files, and the payloads of DUMP and FUNCTION DUMP. Values are read and written item by item, so
 * memory does not depend on the size of a key.
 */
@NullMarked
package io.synap.protocol.rdb;

import org.jspecify.annotations.NullMarked;
