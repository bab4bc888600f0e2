/** The code that runs inside the server's class loader. It is not an API. */
@NullMarked
package io.synap.embedded.isolated;

import org.jspecify.annotations.NullMarked;
