/** The requests and replies of pawl's API. Most are generated from its .proto files. */
package pawl.client.api;
