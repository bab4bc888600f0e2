/** Tests of the node: shard access and blocked clients. */
@NullMarked
package io.synap.server.core.node;

import org.jspecify.annotations.NullMarked;
