/** A throwaway server for tests, and ways to cause faults. Only PawlExtension needs JUnit. */
package pawl.client.testing;
