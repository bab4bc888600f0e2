/** The commands of collections, bitmaps, HyperLogLogs and geo, with the arguments and replies that they have in Redis. */
@NullMarked
package io.synap.server.data.collection;

import org.jspecify.annotations.NullMarked;
