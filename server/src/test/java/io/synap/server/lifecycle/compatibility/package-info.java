/** Tests of the compatibility with the data and the API of other versions. */
@NullMarked
package io.synap.server.lifecycle.compatibility;

import org.jspecify.annotations.NullMarked;
