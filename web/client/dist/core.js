export{$ as Herald,translate}from"./herald.js";
