// Whether the page still hears from the flock. A connection that hangs reports no error, so only time tells.
import { dropReads, get, silence } from './api.js';

const periodMs = 2000, silentAfterMs = 4000, dropAfterMs = 12000;

/** The node's last status, and why it is not up to date, if so. */
export const connection = {};

let wake;

export const checkConnection = () => wake?.();

/** Asks for as long as the page is open. `changed` is told whether the connection has just come back. */
export async function watchConnection(changed, query = {}) {
  for (let hasHung = false; ;) {
    if (!document.hidden || !(connection.status || connection.error)) {
      const timers = [
        setTimeout(() => {
          connection.error = silence;
          changed(false);
        }, silentAfterMs),
        setTimeout(dropReads, dropAfterMs),
      ];
      const result = await get('status', query).then(status => ({ status, error: null, heardAt: Date.now() }), error => ({ error }));
      timers.forEach(clearTimeout);
      const isBack = !!connection.error && !result.error;
      // Reads that began during the outage would hang for good.
      if (hasHung && !result.error) dropReads();
      hasHung = result.error === silence;
      Object.assign(connection, result);
      changed(isBack);
    }
    await new Promise(resolve => setTimeout(wake = resolve, periodMs));
  }
}
