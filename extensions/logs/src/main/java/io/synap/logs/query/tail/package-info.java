/** Follows the records of a project for a client that receives them live. */
@NullMarked
package io.synap.logs.query.tail;

import org.jspecify.annotations.NullMarked;
