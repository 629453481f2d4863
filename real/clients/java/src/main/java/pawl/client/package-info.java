/** A client for the pawl coordination service. Begin with {@link pawl.client.PawlClient}. */
package pawl.client;
