/** The fixtures that the tests of all features share: servers, clusters, clients, a mock HTTP server and the seed. */
@NullMarked
package io.synap.server.testkit;

import org.jspecify.annotations.NullMarked;
