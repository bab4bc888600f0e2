/** The client's exceptions, one class per error kind. */
@NullMarked
package io.synap.client.error;

import org.jspecify.annotations.NullMarked;
