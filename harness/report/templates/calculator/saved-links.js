// A saved link to a case can point to the front page.
const isSavedCase = /[?&](need|objects|growth|retention|size|structure|fields|writes|subscribers|selected|versions|memory|cores|quota|managed|shared|streamed|queued)=/.test(location.search);
if (isSavedCase) location.replace(`calculator.html${location.search}`);
