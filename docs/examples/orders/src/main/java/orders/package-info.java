/** An order comes over HTTP, a queue worker fulfils it, and a browser shows the receipt. All beans are thread-safe. */
package orders;
