/** Tests of elections, membership, repair and upgrades with server processes. */
@NullMarked
package io.synap.server.process.cluster;

import org.jspecify.annotations.NullMarked;
