/** Tests of the launcher, and of the ways to deploy a cluster. */
@NullMarked
package io.synap.server.process.deployment;

import org.jspecify.annotations.NullMarked;
