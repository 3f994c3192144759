/** Load this with `--import` to shift the wall clock of a process by CLOCK_ERROR_MS. */
import { ServerResponse } from 'node:http';

const realNow = Date.now;
Date.now = () => realNow() + Number(process.env['CLOCK_ERROR_MS']);
globalThis.Date = new Proxy(Date, {
  construct: (target, given, derived) =>
    Reflect.construct(target, given.length > 0 ? given : [Date.now()], derived),
});

// Node takes its default Date header from the system. A header that the program passes replaces this one.
ServerResponse.prototype.writeHead = new Proxy(Reflect.get(ServerResponse.prototype, 'writeHead'), {
  apply: (writeHead, response, given) =>
    writeHead.apply(response.setHeader('date', new Date().toUTCString()), given),
});
